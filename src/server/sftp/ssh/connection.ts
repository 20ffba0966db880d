/** One SSH connection: its login, and the SFTP sessions that it opens. It has no shell and no forwarding. */
import type { Socket } from 'node:net';
import type { AuthContext, Connection, ServerChannel, Session } from 'ssh2';
import { escapeControls, shortened, type Log } from '../../../shared/base/index.js';
import type { Locker } from '../../../engine/cluster/index.js';
import type { ClientInfo } from '../../../shared/net/index.js';
import { S3Calls, type S3Tools } from '../files/s3-calls.js';
import { LIMITS, type NodeUsage } from '../limits.js';
import { SftpSession } from '../protocol/session.js';
import type { Login, Logins, LoginTools } from './logins.js';
import { PacketChannel } from './packet-channel.js';
import { allowRepeatedServiceRequests, hasUsablePacketSize, restoreKeyAlgorithm } from './workarounds.js';

export interface SftpTools extends LoginTools, S3Tools {
  readonly locker: Locker;
  readonly log: Log;
}

interface ConnectionTools extends SftpTools {
  readonly allowsPasswords: boolean;
  readonly logins: Logins;
  readonly usage: NodeUsage;
}

/** The time that the client gets to receive the last responses before the socket is closed. */
const DISCONNECT_MS = 1000;

export class SshConnection {
  /** Resolves when the socket has closed and its work has ended. */
  readonly closed: Promise<void>;
  readonly #sessions = new Map<SftpSession, Promise<void>>();
  readonly #loginTimer: NodeJS.Timeout;
  #ssh: Connection | undefined;
  #login: Login | undefined;
  #loggingIn: Promise<void> | undefined;
  #attempts = 0;
  #refusal: { readonly user: string; readonly reason: string } | undefined;
  #channels = 0;
  #ignoresStatuses = false;
  #isEnding = false;

  constructor(
    private readonly socket: Socket,
    readonly client: ClientInfo,
    private readonly tools: ConnectionTools,
  ) {
    this.#loginTimer = setTimeout(() => socket.destroy(), LIMITS.loginMs);
    this.closed = new Promise((resolve) => socket.once('close', resolve)).then(() => this.#cleanUp());
  }

  get isLoggedIn(): boolean {
    return this.#login !== undefined;
  }

  /** @param software the name and version of the client program, from its SSH identification string */
  serve(ssh: Connection, software: string): void {
    const { socket } = this;
    this.#ssh = ssh;
    this.#ignoresStatuses = software.startsWith('paramiko');
    allowRepeatedServiceRequests(ssh);
    ssh.on('error', () => this.#end());
    ssh.on('authentication', (request) => void (this.#loggingIn = this.#authenticate(request)));
    ssh.on('session', (accept, reject) =>
      this.#channels < LIMITS.sessions ? this.#serveChannel(ssh, accept()) : reject(),
    );
    // Each session adds listeners, which would exceed Node's default limit and cause a warning.
    for (const emitter of [socket, ssh]) emitter.setMaxListeners(2 * LIMITS.sessions);
    socket.on('data', () => socket.writableLength > LIMITS.backlogBytes && socket.destroy());
  }

  /** Disconnects and returns true if the login's credentials are no longer valid. */
  endIfRevoked(): boolean {
    const isRevoked = this.#login !== undefined && !this.tools.logins.isValid(this.#login);
    if (isRevoked) this.#end();
    return isRevoked;
  }

  /**
   * Called repeatedly during shutdown. Disconnects if all sessions are idle, or in any case if `isLate` (the shutdown's
   * time is up).
   */
  stop(isLate: boolean): void {
    const sessions = [...this.#sessions.keys()];
    for (const session of sessions) session.stop(isLate);
    if (isLate) this.socket.destroy();
    else if (sessions.every(({ isIdle }) => isIdle)) this.#end();
  }

  #end(): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    setTimeout(() => this.socket.destroy(), DISCONNECT_MS).unref();
    this.#reply(() => this.#ssh?.end());
  }

  /** Sends a reply, and closes the socket if that throws, as ssh2 does after the connection has failed. */
  #reply(send: () => unknown): void {
    try {
      send();
    } catch {
      this.socket.destroy();
    }
  }

  async #authenticate(request: AuthContext): Promise<void> {
    if (++this.#attempts > LIMITS.loginAttempts || this.#isEnding) return this.#end();
    try {
      this.#login = await this.#identify(request);
    } catch (error) {
      if (request.method !== 'none')
        this.#refusal = { user: escapeControls(shortened(request.username)), reason: (error as Error).message };
      return this.#reply(() => request.reject(this.tools.allowsPasswords ? ['publickey', 'password'] : ['publickey']));
    }
    if (this.isLoggedIn) clearTimeout(this.#loginTimer);
    this.#reply(() => request.accept());
  }

  #identify(request: AuthContext): Promise<Login | undefined> {
    const { logins, allowsPasswords } = this.tools;
    const texts = [request.username, request.method === 'password' ? request.password : ''];
    if (texts.some((text) => typeof text !== 'string' || Buffer.byteLength(text) > LIMITS.loginBytes))
      throw new Error(`a user name or password must not exceed ${LIMITS.loginBytes} bytes`);
    if (request.method === 'publickey') return logins.byKey(request, restoreKeyAlgorithm(request), this.client);
    if (request.method === 'password' && allowsPasswords)
      return logins.byPassword(request.username, request.password, this.client);
    throw new Error(`${request.method} authentication is not enabled`);
  }

  #serveChannel(ssh: Connection, session: Session): void {
    // ssh2 frees a channel only if a subsystem or command was started on it. A channel on which nothing was started
    // therefore counts toward `LIMITS.sessions` until the connection ends.
    this.#channels++;
    const start = (channel: ServerChannel | undefined, isSftp: boolean): void => {
      if (channel === undefined) return;
      channel.on('error', () => this.#end());
      if (this.#login === undefined || !hasUsablePacketSize(channel)) return this.#end();
      const ended = isSftp
        ? this.#serveSftp(new PacketChannel(channel, session, ssh, this.socket), this.#login)
        : undefined;
      session.once('close', () => void Promise.resolve(ended).then(() => this.#channels--));
      if (isSftp) return;
      channel.stderr.write('This server supports only SFTP. Use sftp, or scp from OpenSSH 9 or later without -O.\n');
      channel.exit(1);
      channel.resume().end();
    };
    // ssh2's own SFTP server has no flow control and cannot announce extensions, so the channel is used directly.
    session.on('subsystem', (accept, _reject, { name }) => start(accept(), name === 'sftp'));
    session.on('exec', (accept) => start(accept(), false));
    session.on('shell', (accept) => start(accept(), false));
  }

  #serveSftp(channel: PacketChannel, login: Login): Promise<void> {
    const { locker, usage, log } = this.tools;
    const s3 = new S3Calls(login, this.client, this.tools);
    const session = new SftpSession(channel, {
      s3,
      locker,
      usage,
      log,
      ignoresStatuses: this.#ignoresStatuses,
      isRevoked: () => this.endIfRevoked(),
    });
    const ended = session
      .run()
      .catch(() => this.#end())
      .finally(() => this.#sessions.delete(session));
    this.#sessions.set(session, ended);
    return ended;
  }

  async #cleanUp(): Promise<void> {
    this.#isEnding = true;
    clearTimeout(this.#loginTimer);
    await Promise.all([this.#loggingIn, ...this.#sessions.values()]);
    if (this.#login !== undefined) await this.tools.logins.end(this.#login);
    else if (this.#refusal !== undefined)
      this.tools.log.warn('an SFTP login failed', { ...this.#refusal, address: this.client.address });
  }
}
