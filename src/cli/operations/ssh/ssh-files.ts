/**
 * Reads remote files over SSH (SFTP), as a last resort for a host whose S3 server is not running. The host key must be
 * in known_hosts; there is no trust on first use.
 */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import type { AnyAuthMethod, Client, ClientChannel, ConnectConfig, SFTPWrapper, ServerHostKeyAlgorithm } from 'ssh2';
import { errorMessage, UsageError, withTimeout } from '../../../shared/base/index.js';
import { fingerprint, checkHostKey, knownKeyTypes } from './known-hosts.js';
import { settingsFor, type HostSettings } from './ssh-config.js';

export interface SshTarget {
  readonly host: string;
  readonly user?: string | undefined;
  readonly port?: number | undefined;
}

export interface SshOptions {
  /** Private keys to try, before those of ~/.ssh. */
  readonly keys?: readonly string[];
  readonly password?: string | undefined;
  /** The passphrase of encrypted private keys. */
  readonly passphrase?: string | undefined;
  /** The jump host, as `[user@]host[:port]`. Overrides ProxyJump in ~/.ssh/config. */
  readonly jump?: string | undefined;
  readonly knownHosts?: string | undefined;
  /** The time limit for connecting, and for each SFTP request. */
  readonly timeoutMs: number;
}

export interface SshFiles {
  /** `user@host:port`, for display. */
  readonly name: string;
  /**
   * Resolves to undefined if the file does not exist. Rejects with a UsageError if the file is larger than `sizeMax`
   * bytes, permission is denied, or the request times out.
   */
  read(path: string, sizeMax: number): Promise<Uint8Array | undefined>;
  isFolder(path: string): Promise<boolean>;
  close(): void;
}

const SFTP_NO_SUCH_FILE = 2;
const SFTP_PERMISSION_DENIED = 3;
const AGENT_TIMEOUT_MS = 2_000;
/** Length and type of the agent's request-identities message. */
const REQUEST_IDENTITIES = Uint8Array.of(0, 0, 0, 1, 11);
const DEFAULT_KEYS = ['id_ed25519', 'id_ecdsa', 'id_rsa'];
/** Maximum number of chained jump hosts. */
const JUMPS_MAX = 4;

/**
 * Opens an SFTP session. Rejects with a UsageError if the host is unreachable, its key is unknown or has changed, or
 * the login is refused.
 */
export async function openSsh(target: SshTarget, options: SshOptions): Promise<SshFiles> {
  const chain: Client[] = [];
  const close = (): void => chain.reverse().forEach((client) => client.end());
  try {
    const { client, name } = await connect(target, options, chain, 0);
    const sftp = await bounded(
      options.timeoutMs,
      `${name} did not start an SFTP session`,
      new Promise<SFTPWrapper>((resolve, reject) =>
        client.sftp((error, opened) => (error === undefined ? resolve(opened) : reject(error))),
      ),
    );
    return {
      name,
      close,
      read: (path, sizeMax) => readOver(sftp, name, path, sizeMax, options.timeoutMs),
      isFolder: (path) => isFolderOver(sftp, name, path, options.timeoutMs),
    };
  } catch (error) {
    chain.forEach((client) => client.destroy());
    if (error instanceof UsageError) throw error;
    throw new UsageError(
      `the SSH session with ${target.host} failed: ${errorMessage(error)}`,
      'test the connection manually with `ssh`',
    );
  }
}

/** Parses `[user@]host[:port]`, with an IPv6 address in brackets. Throws a UsageError if the text is invalid. */
export function parseSshTarget(text: string): SshTarget {
  const match = /^(?:([^@/]+)@)?(\[[0-9a-fA-F:.]+\]|[^@/:[\]]+)(?::(\d{1,5}))?$/.exec(text);
  if (match === null)
    throw new UsageError(
      `"${text}" is not a valid SSH host`,
      'use the format [user@]host[:port], for example root@192.168.2.151',
    );
  return {
    host: (match[2] ?? '').replace(/^\[|\]$/g, ''),
    user: match[1],
    port: match[3] === undefined ? undefined : Number(match[3]),
  };
}

interface Connected {
  readonly client: Client;
  readonly name: string;
}

function localUser(host: string): string {
  try {
    return userInfo().username;
  } catch {
    // `userInfo` throws for a user ID without an entry in /etc/passwd, which is common in containers.
    throw new UsageError('the current user has no name to log in with', `specify one, as in USER@${host}`);
  }
}

async function connect(target: SshTarget, options: SshOptions, chain: Client[], depth: number): Promise<Connected> {
  if (depth > JUMPS_MAX)
    throw new UsageError(
      `the route to ${target.host} has more than ${JUMPS_MAX} jump hosts`,
      'check ProxyJump in ~/.ssh/config for a loop',
    );
  const settings = settingsFor(target.host, await textOf(join(homedir(), '.ssh', 'config')));
  const host = settings.hostName ?? target.host;
  const port = target.port ?? settings.port ?? 22;
  const username = target.user ?? settings.user ?? localUser(target.host);
  const name = `${username}@${host}:${port}`;
  const jump = options.jump ?? settings.proxyJump;
  const sock = jump === undefined ? undefined : await throughJump(jump, { host, port }, options, chain, depth);
  const knownText = (await Promise.all(knownHostsFiles(options, settings).map(textOf))).join('\n');
  const { Client: SshClient } = (await import('ssh2')).default;
  const client = new SshClient();
  chain.push(client);
  let refusal: UsageError | undefined;
  const { methods, skipped } = await authMethods(username, options, settings);
  const config: ConnectConfig = {
    host,
    port,
    username,
    authHandler: methods,
    readyTimeout: options.timeoutMs,
    hostVerifier: (key: Buffer) => {
      refusal = hostKeyRefusal(knownText, { host, alias: target.host, port, key });
      return refusal === undefined;
    },
    ...(sock !== undefined && { sock }),
    ...algorithmsFor([...knownKeyTypes(knownText, host, port), ...knownKeyTypes(knownText, target.host, port)]),
  };
  const ready = new Promise<void>((resolve, reject) => {
    client.once('ready', resolve);
    client.on('error', (error: Error & { level?: string }) => {
      // If the agent fails to sign, still try the remaining keys.
      if (error.level === 'agent') skipped.push(`SSH agent keys: ${error.message}`);
      else reject(error);
    });
    client.once('close', () => reject(new Error('the host closed the connection')));
    client.connect(config);
  });
  try {
    await bounded(options.timeoutMs, `${name} did not respond`, ready);
  } catch (error) {
    throw refusal ?? connectFailure(name, error, skipped);
  }
  return { client, name };
}

async function throughJump(
  jump: string,
  to: { readonly host: string; readonly port: number },
  options: SshOptions,
  chain: Client[],
  depth: number,
) {
  const hops = jump.split(',');
  const last = hops.pop() ?? '';
  const { client, name } = await connect(
    parseSshTarget(last),
    { ...options, jump: hops.length === 0 ? undefined : hops.join(',') },
    chain,
    depth + 1,
  );
  return bounded(
    options.timeoutMs,
    `${name} did not connect to ${to.host}:${to.port}`,
    new Promise<ClientChannel>((resolve, reject) =>
      client.forwardOut('127.0.0.1', 0, to.host, to.port, (error, channel) =>
        error === undefined ? resolve(channel) : reject(error),
      ),
    ),
  );
}

function knownHostsFiles(options: SshOptions, settings: HostSettings): string[] {
  if (options.knownHosts !== undefined) return [options.knownHosts];
  const own = settings.knownHostsFiles.length > 0 ? settings.knownHostsFiles : [join(homedir(), '.ssh', 'known_hosts')];
  return [...own, '/etc/ssh/ssh_known_hosts'];
}

function hostKeyRefusal(
  knownText: string,
  {
    host,
    alias,
    port,
    key,
  }: { readonly host: string; readonly alias: string; readonly port: number; readonly key: Buffer },
): UsageError | undefined {
  const results = [...new Set([host, alias])].map((name) => checkHostKey(knownText, name, port, key));
  const where = port === 22 ? host : `-p ${port} ${host}`;
  if (results.includes('revoked'))
    return new UsageError(
      `the host key of ${host} (${fingerprint(key)}) is marked as revoked in known_hosts`,
      "do not connect until you have confirmed the reason with the host's administrator",
    );
  if (results.includes('changed'))
    return new UsageError(
      `the host key of ${host} does not match known_hosts: the host presented ${fingerprint(key)}. This can ` +
        'indicate a man-in-the-middle attack or a reinstalled host',
      `verify the new key, then run: ssh-keygen -R ${port === 22 ? host : `'[${host}]:${port}'`} && ssh ${where}`,
    );
  if (results.includes('known')) return undefined;
  return new UsageError(
    `the host key of ${host} (${fingerprint(key)}) is not in known_hosts`,
    `verify the fingerprint with the host's administrator, then accept it manually: ssh ${where}`,
  );
}

/** A server has several host key types and presents one, so request a type that is in known_hosts. */
function algorithmsFor(types: readonly string[]): Pick<ConnectConfig, 'algorithms'> {
  const serverHostKey = [...new Set(types)].flatMap((type) =>
    type === 'ssh-rsa' ? ['rsa-sha2-512', 'rsa-sha2-256', 'ssh-rsa'] : [type],
  ) as ServerHostKeyAlgorithm[];
  return serverHostKey.length === 0
    ? {}
    : { algorithms: { serverHostKey: { prepend: serverHostKey, append: [], remove: [] } } };
}

/** The login methods to try, in OpenSSH's order: agent, keys, password. `skipped` describes the unusable keys. */
async function authMethods(
  username: string,
  options: SshOptions,
  settings: HostSettings,
): Promise<{ readonly methods: AnyAuthMethod[]; readonly skipped: string[] }> {
  const { utils } = (await import('ssh2')).default;
  const methods: AnyAuthMethod[] = [];
  const skipped: string[] = [];
  const agent = process.env['SSH_AUTH_SOCK'];
  if (agent !== undefined && agent !== '') {
    const trouble = await agentTrouble(agent);
    if (trouble === undefined) methods.push({ type: 'agent', username, agent });
    else skipped.push(`keys of the SSH agent at ${agent}: ${trouble}`);
  }
  const ownKeys =
    settings.identityFiles.length > 0
      ? settings.identityFiles
      : DEFAULT_KEYS.map((file) => join(homedir(), '.ssh', file));
  for (const file of [...(options.keys ?? []), ...ownKeys]) {
    const key = await readFile(file).catch(() => undefined);
    if (key === undefined) {
      if (options.keys?.includes(file) === true)
        throw new UsageError(`the SSH key ${file} cannot be read`, 'specify the path of a private key with --ssh-key');
      continue;
    }
    const parsed = utils.parseKey(key, options.passphrase);
    if (parsed instanceof Error) skipped.push(`${file}: ${parsed.message}`);
    else
      methods.push({
        type: 'publickey',
        username,
        key,
        ...(options.passphrase !== undefined && { passphrase: options.passphrase }),
      });
  }
  const { password } = options;
  if (password !== undefined) {
    methods.push({ type: 'password', username, password });
    methods.push({
      type: 'keyboard-interactive',
      username,
      prompt: (_name, _instructions, _lang, prompts, finish) => finish(prompts.map(() => password)),
    });
  }
  return { methods, skipped };
}

/**
 * Returns why the agent is unusable, or undefined if it responds. A hung agent would use up the whole login timeout.
 */
async function agentTrouble(agent: string): Promise<string | undefined> {
  const socket = createConnection(agent);
  socket.setTimeout(AGENT_TIMEOUT_MS, () => socket.destroy(new Error('no response')));
  try {
    socket.write(REQUEST_IDENTITIES);
    const hungUp = once(socket, 'close').then(() => {
      throw new Error('connection closed');
    });
    await Promise.race([once(socket, 'data'), hungUp]);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  } finally {
    socket.destroy();
  }
}

function connectFailure(name: string, error: unknown, skipped: readonly string[]): UsageError {
  const { level } = error as { level?: string };
  if (error instanceof UsageError) return error;
  if (level === 'client-authentication') {
    const keys = skipped.length === 0 ? '' : `; keys that could not be used: ${skipped.join('; ')}`;
    return new UsageError(
      `SSH authentication to ${name} failed: no agent key, ~/.ssh key or password was accepted${keys}`,
      'specify --ssh-key FILE, or set MTS_SSH_PASSWORD (or MTS_SSH_PASSPHRASE for an encrypted key)',
    );
  }
  return new UsageError(
    `${name} cannot be reached over SSH: ${errorMessage(error)}`,
    'check the host, its port and the network',
  );
}

async function readOver(
  sftp: SFTPWrapper,
  name: string,
  path: string,
  sizeMax: number,
  timeoutMs: number,
): Promise<Uint8Array | undefined> {
  try {
    const size = await bounded(
      timeoutMs,
      `${name} did not respond`,
      new Promise<number>((resolve, reject) =>
        sftp.stat(path, (error, stats) => (error === undefined ? resolve(stats.size) : reject(error))),
      ),
    );
    if (size > sizeMax)
      throw new UsageError(`${name}:${path} is ${size} bytes, which exceeds the limit of ${sizeMax} bytes`);
    return await bounded(
      timeoutMs,
      `${name} did not respond`,
      new Promise<Buffer>((resolve, reject) =>
        sftp.readFile(path, (error, data) => (error ? reject(error) : resolve(data))),
      ),
    );
  } catch (error) {
    const { code } = error as { code?: number };
    if (code === SFTP_NO_SUCH_FILE) return undefined;
    if (code === SFTP_PERMISSION_DENIED)
      throw new UsageError(
        `${name}:${path} is not readable by the SSH user`,
        'log in as the user that the server runs as, or as root',
      );
    throw error;
  }
}

async function isFolderOver(sftp: SFTPWrapper, name: string, path: string, timeoutMs: number): Promise<boolean> {
  return bounded(
    timeoutMs,
    `${name} did not respond`,
    new Promise<boolean>((resolve) =>
      sftp.stat(path, (error, stats) => resolve(error === undefined && stats.isDirectory())),
    ),
  );
}

function bounded<T>(timeoutMs: number, sentence: string, work: Promise<T>): Promise<T> {
  const hint = 'check that the host is up and that the network allows SSH';
  return withTimeout(work, timeoutMs, () => new UsageError(`${sentence} within ${timeoutMs / 1000} s`, hint));
}

async function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '');
}
