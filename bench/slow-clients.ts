/** Clients that transfer an object slowly, or stop reading it. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import type { PerfEndpoint } from '../src/cli/operations/index.js';
import { LightClient, makePayload } from '../src/cli/operations/perf/light-client.js';
import { EMPTY_SHA256, LightSigner, UNSIGNED } from '../src/cli/operations/perf/light-signer.js';
import { MIB } from './server.js';

const BUCKET = 'slow';
const UPLOAD_BYTES_PER_SECOND = 64 * 1024;
const ZEROS = Buffer.alloc(2 * MIB);

export class SlowClients implements Disposable {
  /** The bytes that all downloads have read. */
  receivedBytes = 0;
  /** The first failure of a client. */
  error: string | undefined;
  readonly #sockets: Socket[] = [];

  private constructor(
    private readonly endpoint: PerfEndpoint,
    private readonly sizeBytes: number,
  ) {}

  /** Stores the object that the clients download. */
  static async prepare(endpoint: PerfEndpoint, sizeBytes = 30 * MIB): Promise<SlowClients> {
    const client = new LightClient(endpoint);
    try {
      if (!(await client.hasBucket(BUCKET))) await client.makeBucket(BUCKET);
      await client.put(BUCKET, 'object', makePayload(randomBytes(sizeBytes)));
    } finally {
      client.close();
    }
    return new SlowClients(endpoint, sizeBytes);
  }

  /** Resolves when the downloads have ended. */
  async download(count: number, bytesPerSecond: number): Promise<void> {
    await Promise.all(Array.from({ length: count }, () => this.#read(this.#get(), bytesPerSecond)));
  }

  /**
   * Starts downloads that read nothing. Such a client does not notice that the server has dropped it, so the resulting
   * function completes the oldest one as a check.
   */
  async pause(count: number): Promise<() => Promise<void>> {
    let oldest: Socket | undefined;
    for (let index = 0; index < count; index++) {
      const socket = this.#get();
      oldest ??= socket;
      await once(socket, 'readable');
      const start = (socket.read() as Buffer | null) ?? Buffer.alloc(0);
      this.#checkStatus(start);
      socket.unshift(start);
    }
    return async () => oldest && this.#read(oldest, Infinity);
  }

  /** Starts uploads, which do not end. Each begins with 1 to 2 MiB, so that they complete their blocks at different times. */
  async upload(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const socket = this.#request('PUT', `upload-${index}`, UNSIGNED, 100 * MIB);
      socket.once('data', (start: Buffer) => this.#checkStatus(start));
      socket.once('end', () => this.#fail('the server closed an upload'));
      const timer = setInterval(() => socket.write(ZEROS.subarray(0, UPLOAD_BYTES_PER_SECOND / 2)), 500);
      socket.once('close', () => clearInterval(timer));
      await new Promise((resolve) => socket.write(ZEROS.subarray(0, MIB * (1 + index / count)), resolve));
    }
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #get(): Socket {
    return this.#request('GET', 'object', EMPTY_SHA256, 0);
  }

  #request(method: string, key: string, payloadHash: string, bodyBytes: number): Socket {
    const { url, tls } = this.endpoint;
    const address = { host: url.hostname, port: Number(url.port) };
    const socket = url.protocol === 'https:' ? connectTls({ ...address, ...tls() }) : connect(address);
    socket.on('error', (error: Error) => this.#fail(error.message));
    socket.write(new LightSigner(this.endpoint).head(method, `/${BUCKET}/${key}`, '', payloadHash, bodyBytes));
    this.#sockets.push(socket);
    return socket;
  }

  async #read(socket: Socket, bytesPerSecond: number): Promise<void> {
    let size = 0;
    try {
      for await (const chunk of socket as AsyncIterable<Buffer>) {
        if (size === 0) this.#checkStatus(chunk);
        size += chunk.length;
        this.receivedBytes += chunk.length;
        if (size > this.sizeBytes || this.error !== undefined) return void socket.destroy();
        if (bytesPerSecond < Infinity) await sleep((1000 * chunk.length) / bytesPerSecond);
      }
      this.#fail(`a download ended after ${size} bytes`);
    } catch (error) {
      this.#fail(String(error));
    }
  }

  #checkStatus(start: Buffer): void {
    const text = start.toString('latin1', 0, 2000);
    if (text.startsWith('HTTP/1.1 200')) return;
    this.#fail(`${text.split('\r')[0]} ${/<Code>(\w+)/.exec(text)?.[1] ?? ''}`);
  }

  #fail(reason: string): void {
    this.error ??= `slow client of ${this.endpoint.name}: ${reason}`;
  }
}
