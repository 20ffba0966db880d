// @module-tag system
/** The default credentials from a second network namespace, and in clusters. Namespaces need root. */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

import { generateKey, runClient } from '../../support/clients/openssh.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { NamespaceHosts } from '../../support/cluster/hosts.js';
import { temporaryFolder } from '../../support/folders.js';
import { reservePort } from '../../support/ports.js';
import { MTS_COMMAND, ServerProcess } from '../../support/servers/server-process.js';
import { CALLS, KEY, REFUSAL, SET, UNSET } from './server.js';

describe.runIf(process.getuid?.() === 0)('with a second machine', () => {
  it.each([
    ['refuses unconfigured', UNSET],
    ['accepts configured', SET],
  ])(
    'the default credentials work from the other machine, over HTTP and SFTP, only if they were configured explicitly: the server %s ones',
    async (_, credentials) => {
      using folder = temporaryFolder('other-host');
      const hosts = new NamespaceHosts(1);
      onTestFinished(() => hosts.close());
      const address = hosts.address(254);
      const [port, sftpPort] = [await reservePort(), await reservePort()];
      const sftp = [`address=:${sftpPort}`, `ssh-private-key=${generateKey(String(folder), 'host')}`];
      await using server = await ServerProcess.start(
        [join(String(folder), 'drive')],
        { MINIO_CI_CD: '1', ...credentials },
        { port, host: '', flags: sftp.map((option) => `--sftp=${option}`) },
      );
      const run = ([program = '', ...words]: readonly string[], env = {}, input = '') =>
        runClient(program, words, env, input);
      const alias = { MC_HOST_s: `http://${KEY}:${KEY}@127.0.0.1:${port}`, HOME: String(folder) };
      expect(await run([...MTS_COMMAND, 'mb', 's/files'], alias)).toMatchObject({ isOk: true });
      expect(await run([...MTS_COMMAND, 'pipe', 's/files/key'], alias, 'content')).toMatchObject({ isOk: true });

      // The other machine claims to call localhost, so only the address of the connection shows where it is.
      const host = `127.0.0.1:${port}`;
      for (const [name, call] of Object.entries(CALLS)) {
        const { method, path, headers = {}, body }: ReturnType<typeof CALLS.s3> = call(host);
        const { isOk, output } = await run([
          ...hosts.on(1),
          ...['curl', '-sS', '--fail-with-body', '-X', method, `http://${address}:${port}${path}`],
          ...Object.entries({ host, ...headers }).flatMap(([header, value]) => ['-H', `${header}: ${value}`]),
          ...(body === undefined ? [] : ['--data-binary', body]),
        ]);
        expect([isOk, output.includes(REFUSAL)], `${name}: ${output}`).toEqual([
          credentials === SET,
          credentials === UNSET,
        ]);
      }

      const download = (target: string): string[] => [
        'curl',
        '-sSk',
        '-u',
        `${KEY}:${KEY}`,
        `sftp://${target}:${sftpPort}/files/key`,
      ];
      expect(await run(download('127.0.0.1'))).toEqual({ isOk: true, output: 'content' });
      expect((await run([...hosts.on(1), ...download(address)])).isOk).toBe(credentials === SET);
      if (credentials === UNSET) await expect.poll(() => server.output).toContain(REFUSAL);
    },
  );

  it('a cluster across machines starts only once the credentials are configured', async () => {
    await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2, network: 'namespaces', env: UNSET });
    cluster.node(1).launch();
    await cluster.node(1).waitForOutput(/Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD/);
    await expect.poll(() => cluster.node(1).isRunning).toBe(false);
    for (const node of cluster.nodes) node.launch({ env: SET });
    await Promise.all(cluster.nodes.map((node) => node.ready()));
  });

  it('a cluster on one machine starts without credentials, and accepts no node from another machine', async () => {
    const hosts = new NamespaceHosts(1);
    onTestFinished(() => hosts.close());
    using folder = temporaryFolder('one-machine');
    const address = hosts.address(254);
    const ports = [await reservePort(), await reservePort()];
    const drives = ports.flatMap((port) =>
      [1, 2].map((drive) => `http://${address}:${port}${String(folder)}/${port}-${drive}`),
    );
    const env = { MINIO_CI_CD: '1', ...UNSET };
    const servers = await Promise.all(ports.map((port) => ServerProcess.start(drives, env, { port, host: '' })));
    onTestFinished(async () => void (await Promise.all(servers.map((server) => server.end('SIGKILL')))));
    const hello = `1 control ${address}:${ports[1]} ${address}:${ports[0]} process ${Date.now()} ${'0'.repeat(64)}`;
    const headers = ['Connection: Upgrade', 'Upgrade: mts-peer', `x-mts-peer: ${hello}`];
    const [program = '', ...words] = [...hosts.on(1), 'curl', '-si', '-m5', ...headers.flatMap((line) => ['-H', line])];
    // A request worker answers 307 and closes the connection, so that a node dials again until the main process accepts.
    let output = '';
    await expect
      .poll(async () => {
        ({ output } = await runClient(program, [...words, `http://${address}:${ports[0]}/minio/mts/peer/v1`]));
        return output;
      })
      .not.toMatch(/^HTTP\/1.1 307/);
    expect(output).toMatch(/^HTTP\/1.1 403/);
  });
});
