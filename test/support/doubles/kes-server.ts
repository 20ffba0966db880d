/**
 * A minimal KES server that responds like the KES release of May 2025. It keeps keys in memory and knows one client.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { one } from '../fixtures/test-certificates.js';
import { reservePort } from '../ports.js';

/** An API key and the identity by which policies refer to it, as `kes identity new` prints them. */
export const API_KEY = 'kes:v1:AJkhk0Za96mYPlcAyZjx8wMMwKfYa7nV1QAqtf9aTPP6';
export const IDENTITY = 'd6e766b7ba67f19e0cf6873d375f6036f4509424e83d316586a14bb528d81fd0';

const refusal = (status: number, message: string) => ({ status, body: { message } });
const DENIED = refusal(403, 'not authorized: insufficient permissions');

export class KesServer implements AsyncDisposable {
  readonly keys = new Map<string, Buffer>();
  /** The calls received so far, for example `generate/my-key`. */
  readonly calls: string[] = [];
  connections = 0;
  /** Calls that the policy of the client forbids. */
  readonly denied = new Set<string>();
  readonly identities = new Set([IDENTITY]);
  /** Sends no responses, and keeps connections open. */
  isHanging = false;
  /** Closes the connection of the next request. */
  breaksNext = false;
  readonly #port: number;
  #server: Server | undefined;
  readonly #sockets = new Set<Duplex>();

  private constructor(port: number) {
    this.#port = port;
  }

  static async start(): Promise<KesServer> {
    const server = new KesServer(await reservePort());
    await server.start();
    return server;
  }

  get url(): string {
    return `https://127.0.0.1:${this.#port}`;
  }

  /** Starts the server, on its previous port if it had one. */
  async start(): Promise<void> {
    const options = { ...one, requestCert: true, rejectUnauthorized: false };
    const server = createServer(options, (request, response) => void this.#answer(request, response));
    server.on('secureConnection', () => this.connections++);
    server.on(
      'connection',
      (socket) => void this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket))),
    );
    await new Promise<void>((resolve) => server.listen(this.#port, '127.0.0.1', resolve));
    this.#server = server;
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    // `closeAllConnections` misses a socket in its TLS handshake, which would then keep the server open.
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => (server === undefined ? resolve(undefined) : server.close(resolve)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const question = await buffer(request);
    if (this.isHanging) return;
    if (this.breaksNext) {
      this.breaksNext = false;
      request.socket.destroy();
      return;
    }
    const call = decodeURIComponent((request.url ?? '').replace(/^\/v1\/(?:key\/)?/, ''));
    this.calls.push(call);
    const { status, body } =
      this.identities.has(identityOf(request)) && !this.denied.has(call)
        ? this.#result(call, question.length === 0 ? {} : (JSON.parse(question.toString()) as Record<string, string>))
        : DENIED;
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(body === undefined ? '' : `${JSON.stringify(body)}\n`);
  }

  #result(call: string, question: Record<string, string>): { readonly status: number; readonly body?: unknown } {
    if (call === 'status') return { status: 200, body: { version: 'test', uptime: 3600, keystore_latency: 1 } };
    const [verb = '', name = ''] = call.split(/\/(.*)/s);
    if (verb === 'list') return { status: 200, body: { names: [...this.keys.keys()].sort() } };
    if (!/^\w[\w-]*$/.test(name))
      return refusal(400, `key name '${name}' is empty, too long or contains invalid characters`);
    const key = this.keys.get(name);
    if (verb === 'create') {
      if (key !== undefined) return refusal(400, 'key already exists');
      this.keys.set(name, randomBytes(32));
      return { status: 200 };
    }
    if (key === undefined) return refusal(404, 'key does not exist');
    const context = Buffer.from(question['context'] ?? '', 'base64');
    if (verb === 'generate') {
      const plain = randomBytes(32);
      return {
        status: 200,
        body: { plaintext: plain.toString('base64'), ciphertext: seal(plain, key, context).toString('base64') },
      };
    }
    try {
      const plain = open(Buffer.from(question['ciphertext'] ?? '', 'base64'), key, context);
      return { status: 200, body: { plaintext: plain.toString('base64') } };
    } catch {
      return refusal(400, 'decryption failed: ciphertext is not authentic');
    }
  }
}

function identityOf({ socket }: IncomingMessage): string {
  const key = (socket as TLSSocket).getPeerX509Certificate()?.publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256')
    .update(key ?? '')
    .digest('hex');
}

function seal(plain: Buffer, key: Buffer, context: Buffer): Buffer {
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(context);
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function open(sealed: Buffer, key: Buffer, context: Buffer): Buffer {
  const cipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, 12), { authTagLength: 16 }).setAAD(context);
  cipher.setAuthTag(sealed.subarray(-16));
  return Buffer.concat([cipher.update(sealed.subarray(12, -16)), cipher.final()]);
}
