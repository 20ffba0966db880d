// @module-tag system
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import type { SshOptions } from '../../../src/cli/operations/index.js';
import { applyRebuild } from '../../../src/cli/offline/index.js';
import { confirmed } from '../../support/confirmed.js';
import { reservePort } from '../../support/ports.js';
import { emptyDrive, unpackFixture, type Fixture } from '../../support/fixtures/fixture.js';
import { FIXTURES, formatFile, prepare, tagsOf, treeOf } from '../../support/drives/rebuild-harness.js';
import { SshAgent, SshServer } from '../../support/services/ssh-server.js';

const NOW_MS = Date.UTC(2026, 10, 27, 3);

let root: string;
let server: SshServer;
let fixture: Fixture;
let identity: string;
let lost: string;
let peers: readonly string[];

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-ssh-'));
  // The SSH agent and the keys of the user who runs the tests would also authenticate.
  vi.stubEnv('HOME', join(root, 'home'));
  vi.stubEnv('SSH_AUTH_SOCK', '');
  mkdirSync(join(root, 'home'));
  server = await SshServer.start(join(root, 'sshd'));
  fixture = unpackFixture('2025-xl4', root);
  lost = fixture.drives.at(-1)!;
  identity = readFileSync(formatFile(lost)).toString();
  peers = fixture.drives.slice(0, -1).map((drive) => `${server.url}${drive}`);
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});
beforeEach(() => emptyDrive(lost));

const access = (changes: Partial<SshOptions> = {}): Partial<SshOptions> => ({
  keys: [server.key],
  knownHosts: server.knownHosts,
  ...changes,
});

describe('format rebuild over SSH, from a real sshd', () => {
  for (const name of FIXTURES)
    it(`${name}: restores the identity of an emptied drive, byte for byte`, tagsOf(name), async () => {
      const { drives } = unpackFixture(name, join(root, 'each'));
      const emptied = drives.at(-1)!;
      const before = readFileSync(formatFile(emptied)).toString();
      emptyDrive(emptied);
      await applyRebuild(
        confirmed(
          await prepare({
            drives: [emptied],
            from: drives.slice(0, -1).map((drive) => `${server.url}${drive}`),
            ssh: access(),
          }),
        ),
        NOW_MS,
      );
      expect(readFileSync(formatFile(emptied)).toString()).toBe(before);
    });

  it.each(['2017-xl4', '2025-xl4'])(
    'assigns a slot to a drive that holds objects only if a peer has one of its versions: %s',
    async (name) => {
      const { drives } = unpackFixture(name, join(root, 'full'));
      rmSync(formatFile(drives[3]!));
      const request = { drives: [drives[3]!], from: [`${server.url}${drives[0]}`], ssh: access() };
      expect((await prepare(request)).drives).toMatchObject([{ slot: 3 }]);
      const format = readFileSync(formatFile(drives[0]!));
      emptyDrive(drives[0]!);
      mkdirSync(join(drives[0]!, '.minio.sys'));
      writeFileSync(formatFile(drives[0]!), format);
      await expect(prepare(request)).rejects.toThrow('no sampled version is on the other drives');
    },
  );

  it("takes the paths of a peer's drives from the given drive arguments (layout) if only the peer's host is named", async () => {
    await applyRebuild(
      confirmed(await prepare({ drives: [lost], from: [server.url], layout: fixture.drives, ssh: access() })),
      NOW_MS,
    );
    expect(readFileSync(formatFile(lost)).toString()).toBe(identity);
  });

  it('recognizes the host by a hashed name in known_hosts', async () => {
    const plan = await prepare({ drives: [lost], from: peers, ssh: access({ knownHosts: server.hashedKnownHosts() }) });
    expect(Buffer.from(plan.drives[0]!.bytes).toString()).toBe(identity);
  });

  it('logs in with a key of the agent', async () => {
    await using agent = await SshAgent.start(join(root, 'agent'), server.key);
    vi.stubEnv('SSH_AUTH_SOCK', agent.socket);
    try {
      const plan = await prepare({ drives: [lost], from: peers, ssh: { knownHosts: server.knownHosts } });
      expect(Buffer.from(plan.drives[0]!.bytes).toString()).toBe(identity);
    } finally {
      vi.stubEnv('SSH_AUTH_SOCK', '');
    }
  });

  it.each([
    ['that is gone', undefined],
    ['that hangs', (socket: Socket) => void socket.resume()],
    ['that hangs up', (socket: Socket) => void socket.destroy()],
  ])('logs in with a key file despite an SSH agent %s', async (_, talk) => {
    const path = join(root, 'dead-agent');
    const agent = createServer(talk);
    if (talk !== undefined) await new Promise<void>((resolve) => agent.listen(path, resolve));
    vi.stubEnv('SSH_AUTH_SOCK', path);
    try {
      const plan = await prepare({ drives: [lost], from: peers.slice(0, 3), ssh: access() });
      expect(Buffer.from(plan.drives[0]!.bytes).toString()).toBe(identity);
    } finally {
      vi.stubEnv('SSH_AUTH_SOCK', '');
      agent.close();
    }
  });

  it('logs in with the right password, and reports failed authentication with a wrong one', async () => {
    await using other = await SshServer.start(join(root, 'sshd-password'), { password: 'correct horse' });
    const from = fixture.drives.slice(0, -1).map((drive) => `${other.url}${drive}`);
    const options = (password: string) =>
      prepare({ drives: [lost], from, ssh: { knownHosts: other.knownHosts, password } });
    expect(Buffer.from((await options('correct horse')).drives[0]!.bytes).toString()).toBe(identity);
    await expect(options('wrong horse')).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(/SSH authentication to .* failed: .*MTS_SSH_PASSWORD/) as string,
    });
  });

  it.each<[string, (jump: SshServer) => Partial<SshOptions>]>([
    ['--ssh-jump', (jump) => ({ jump: jump.url.replace('ssh://', '') })],
    [
      'ProxyJump in ~/.ssh/config',
      (jump) => {
        const config = join(root, 'home/.ssh/config');
        mkdirSync(join(config, '..'), { recursive: true });
        writeFileSync(
          config,
          `Host target\n  HostName 127.0.0.1\n  Port ${server.port}\n  ProxyJump jump\nHost jump\n  HostName 127.0.0.1\n  Port ${jump.port}\n`,
        );
        return {};
      },
    ],
  ])('logs in once for all drives, through a jump host: %s', async (_, arrange) => {
    await using jump = await SshServer.start(join(root, `sshd-jump-${_.length}`));
    const knownHosts = join(root, 'known_hosts-both');
    writeFileSync(knownHosts, readFileSync(server.knownHosts, 'utf8') + readFileSync(jump.knownHosts, 'utf8'));
    const ssh = access({ keys: [server.key, jump.key], knownHosts, ...arrange(jump) });
    const from = fixture.drives
      .slice(0, -1)
      .map((drive) => (ssh.jump === undefined ? `target:${drive}` : `${server.url}${drive}`));
    const before = server.logins.length;
    const plan = await prepare({ drives: [lost], from, ssh });
    expect(Buffer.from(plan.drives[0]!.bytes).toString()).toBe(identity);
    expect([jump.logins.length, server.logins.length - before]).toEqual([1, 1]);
    await expect(
      prepare({ drives: [lost], from, ssh: { ...ssh, knownHosts: server.knownHosts } }),
    ).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(/the host key of 127\.0\.0\.1 .* is not in known_hosts/) as string,
    });
  });

  it.each<
    [
      string,
      () =>
        | Promise<{ readonly from?: readonly string[]; readonly ssh?: Partial<SshOptions> }>
        | { readonly from?: readonly string[]; readonly ssh?: Partial<SshOptions> },
      RegExp,
    ]
  >([
    [
      'another host key than known',
      () => ({ ssh: { knownHosts: server.knownHostsOfAnother() } }),
      /the host key of 127\.0\.0\.1 does not match known_hosts: the host presented SHA256:.*ssh-keygen -R/,
    ],
    [
      'an unknown host',
      () => {
        const knownHosts = join(root, 'known_hosts-empty');
        writeFileSync(knownHosts, '');
        return { ssh: { knownHosts } };
      },
      /the host key of 127\.0\.0\.1 \(SHA256:.*\) is not in known_hosts; verify the fingerprint/,
    ],
    [
      'a key that the host does not accept',
      () => ({ ssh: { keys: [server.foreignKey] } }),
      /SSH authentication to .*127\.0\.0\.1:\d+ failed: .*--ssh-key FILE/,
    ],
    [
      'a key that is not there',
      () => ({ ssh: { keys: [join(root, 'no-key')] } }),
      /the SSH key .*no-key cannot be read/,
    ],
    [
      'a folder that the host does not have',
      () => ({ from: [`${server.url}/no/such/drive`] }),
      /directory \/no\/such\/drive does not exist on 127\.0\.0\.1/,
    ],
    [
      'a host that is down',
      async () => ({ from: [`ssh://127.0.0.1:${await reservePort()}/mnt/drive1`] }),
      /127\.0\.0\.1:\d+ cannot be reached over SSH: .*ECONNREFUSED.*; check the host, its port and the network/,
    ],
  ])('reports the error for %s, and writes nothing', async (_, arrange, message) => {
    const { from = peers, ssh = {} } = await arrange();
    const before = treeOf(join(lost, '..'));
    await expect(prepare({ drives: [lost], from, ssh: access(ssh) })).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(message) as string,
    });
    expect(treeOf(join(lost, '..'))).toBe(before);
  });
});
