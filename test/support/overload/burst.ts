/** A seeded burst of anonymous requests of all kinds, on `node:http`. Each checks its own result. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';

import { Random } from '../transfers/random.js';
import { until } from '../wait.js';
import { parquetFile } from './parquet-file.js';

const MIB = 1024 * 1024;
const NOTE = new Random('note').bytes(3000);
/** It exceeds the buffers of a loopback connection, so a paused download stays open on the server. */
const FILM = new Random('film').bytes(12 * MIB);
const CLIP = new Random('clip').bytes(1.5 * MIB);
const PARQUET_PAGES = 3;
const CSV_ROWS = 10_000;
/** As SDKs do, the client sends a larger body only after `100 Continue`, so that it always reads a refusal. */
const EAGER_BYTES_MAX = 16 * 1024;

class SlowDown extends Error {}

interface Sending {
  readonly body?: Buffer | string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Replaces the sending of the body. */
  readonly write?: (sent: ClientRequest) => void;
}

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

export class Burst {
  /** The number of successful requests of each kind. */
  readonly succeeded = new Map<string, number>();
  /** The objects whose writes were acknowledged. */
  readonly #written = new Map<string, Buffer>();
  readonly #idle: Socket[] = [];
  /** Connections open one after the other, so that a starved client does not look idle to the server. */
  #connecting: Promise<unknown> = Promise.resolve();
  #resume = (): void => undefined;
  /** Slow clients continue when every other request has ended. */
  readonly #resumed = new Promise<void>((resolve) => (this.#resume = resolve));

  /** @param urls of the nodes, which have the public bucket `bkt` */
  constructor(
    private readonly urls: readonly string[],
    private readonly random: Random,
  ) {}

  async prepare(): Promise<void> {
    const [url] = this.urls as [string];
    const objects = {
      note: NOTE,
      film: FILM,
      clip: CLIP,
      csv: times(CSV_ROWS, (row) => `${row},text\n`).join(''),
      parquet: parquetFile(12, PARQUET_PAGES),
    };
    for (const [key, body] of Object.entries(objects)) await this.#send(url, 'PUT', `/${key}`, { body });
  }

  /** Rejects if a request has any result other than the right one or SlowDown. */
  async run(): Promise<void> {
    const { random } = this;
    // Most idle connections come first, because a busy Node.js accepts only one connection per turn of its event loop.
    await Promise.all(this.urls.flatMap((url) => times(random.between(500, 1100), () => this.#openIdle(url))));
    // When a node responds on a later connection, it has accepted all the idle ones.
    for (const url of this.urls) await this.#get(url, '/note', NOTE);
    const kinds = Object.entries(this.#kinds());
    const plan = kinds.flatMap(([kind, [count, work]]) =>
      times(Math.ceil((count * random.between(50, 100)) / 100), () => ({ kind, work })),
    );
    const started: Promise<unknown>[] = [];
    const ended = random.shuffled(plan).map(({ kind, work }, index) => {
      const own = random.fork(String(index));
      let pause = (): Promise<void> => this.#resumed;
      const paused = new Promise<void>((resolve) => (pause = () => (resolve(), this.#resumed)));
      const end = this.#count(kind, work({ url: own.pick(this.urls), key: `/w/${index}`, random: own, pause }));
      started.push(Promise.race([paused, end]));
      return end;
    });
    try {
      await Promise.all([Promise.all(started).then(this.#resume), ...ended]);
    } finally {
      this.#resume();
      for (const socket of this.#idle) socket.destroy();
    }
  }

  /** Waits until a request of each kind succeeds, and reads every acknowledged write. */
  async checkRecovery(): Promise<void> {
    const { random, urls } = this;
    for (const [kind, [, work]] of Object.entries(this.#kinds()))
      await until(async () => {
        const client = { url: random.pick(urls), key: `/w/${kind}`, random, pause: () => this.#resumed };
        return this.#count(`${kind} afterwards`, work(client));
      }, `${kind} is served again`);
    for (const socket of this.#idle) socket.destroy();
    for (const [key, bytes] of this.#written) await this.#get(random.pick(urls), key, bytes);
  }

  /** For each kind of request: the largest number of clients, and the function that each client runs. */
  #kinds(): Record<string, readonly [count: number, work: (client: Client) => Promise<unknown>]> {
    return {
      idle: [40, ({ url }) => this.#openIdle(url)],
      smallGet: [100, ({ url }) => this.#get(url, '/note', NOTE)],
      largeGet: [20, ({ url }) => this.#get(url, '/clip', CLIP)],
      smallPut: [160, ({ url, key, random }) => this.#put(url, key, random.bytes(random.between(0, 200_000)))],
      largePut: [20, ({ url, key, random }) => this.#put(url, key, random.bytes(random.between(MIB, 3 * MIB)))],
      slowUpload: [200, (client) => this.#uploadSlowly(client)],
      pausedDownload: [80, (client) => this.#downloadWithPause(client)],
      multipart: [10, (client) => this.#uploadInParts(client)],
      copy: [10, (client) => this.#copy(client)],
      listing: [40, (client) => this.#list(client)],
      bulkDelete: [6, (client) => this.#deleteMany(client)],
      tar: [6, (client) => this.#uploadArchive(client)],
      selectCsv: [4, ({ url }) => this.#select(url, 'csv', 'COUNT(*) FROM S3Object', '<CSV/>', `${CSV_ROWS}\n`)],
      selectParquet: [
        4,
        ({ url }) =>
          this.#select(url, 'parquet', '* FROM S3Object WHERE c0 = 7 LIMIT 1', '<Parquet/>', `${'7,'.repeat(11)}7\n`),
      ],
    };
  }

  /** False if the request was refused. */
  async #count(kind: string, work: Promise<unknown>): Promise<boolean> {
    try {
      await work;
      this.succeeded.set(kind, (this.succeeded.get(kind) ?? 0) + 1);
      return true;
    } catch (error) {
      if (!(error instanceof SlowDown)) throw new Error(`${kind}: ${String(error)}`, { cause: error });
      return false;
    }
  }

  #openIdle(url: string): Promise<unknown> {
    const { hostname, port } = new URL(url);
    return (this.#connecting = this.#connecting.then(() => {
      const socket = connect(Number(port), hostname).on('error', () => undefined);
      this.#idle.push(socket.resume());
      return once(socket, 'connect');
    }));
  }

  async #get(url: string, key: string, expected: Buffer): Promise<void> {
    assert.ok((await this.#send(url, 'GET', key)).equals(expected), `${key} has other bytes`);
  }

  async #put(url: string, key: string, body: Buffer, write?: Sending['write']): Promise<void> {
    await this.#send(url, 'PUT', key, { body, ...(write && { write }) });
    this.#written.set(key, body);
  }

  async #uploadSlowly({ url, key, random, pause }: Client): Promise<void> {
    // The pause comes near the end of the second block, when the part files are open.
    const body = random.bytes(2 * MIB);
    let at = body.length - random.between(10_000, 100_000);
    // Most clients give up, which keeps the test short. The server must release what it reserved for them too.
    const gaveUp = random.chance(0.75) ? new Error('gave up') : undefined;
    const put = this.#put(url, key, body, (sent) => {
      // A trickle keeps the server from closing the connection, however long the burst takes.
      const timer = setInterval(() => sent.write(body.subarray(at, ++at)), 5000);
      sent.once('close', () => clearInterval(timer));
      const finish = (): void => {
        clearInterval(timer);
        if (gaveUp === undefined) sent.end(body.subarray(at));
        else sent.destroy(gaveUp);
      };
      sent.write(body.subarray(0, at), () => void pause().then(finish));
    });
    await put.catch((error: unknown) => {
      if (error !== gaveUp) throw error;
    });
  }

  async #downloadWithPause({ url, random, pause }: Client): Promise<void> {
    const response = await this.#open(url, 'GET', '/film', {});
    await pause();
    // Most viewers leave early, which keeps the test short.
    const wanted = random.chance(0.1) ? FILM.length : 1;
    let at = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      assert.ok(chunk.equals(FILM.subarray(at, (at += chunk.length))), 'the download has other bytes');
      if (at >= wanted) return;
    }
    assert.fail('the download ended early');
  }

  async #uploadInParts({ url, key, random }: Client): Promise<void> {
    const id = /<UploadId>([^<]+)/.exec(String(await this.#send(url, 'POST', `${key}?uploads`)))?.[1];
    const parts = [random.bytes(5 * MIB), random.bytes(random.between(1, MIB))];
    const listed = await Promise.all(
      parts.map(async (body, index) => {
        await this.#send(url, 'PUT', `${key}?uploadId=${id}&partNumber=${index + 1}`, { body });
        return `<Part><PartNumber>${index + 1}</PartNumber><ETag>${hash('md5', body)}</ETag></Part>`;
      }),
    );
    const body = `<CompleteMultipartUpload>${listed.join('')}</CompleteMultipartUpload>`;
    await this.#send(url, 'POST', `${key}?uploadId=${id}`, { body });
    this.#written.set(key, Buffer.concat(parts));
  }

  async #copy({ url, key }: Client): Promise<void> {
    await this.#send(url, 'PUT', key, { headers: { 'x-amz-copy-source': '/bkt/clip' } });
    this.#written.set(key, CLIP);
  }

  async #list({ url }: Client): Promise<void> {
    const known = [...this.#written.keys()].map((key) => key.slice(1)).sort();
    const page = String(await this.#send(url, 'GET', '?list-type=2'));
    const keys = new Set([...page.matchAll(/<Key>([^<]+)/g)].map(([, key]) => key!));
    const last = page.includes('<IsTruncated>true') ? [...keys].at(-1)! : '~';
    for (const key of ['film', ...known]) assert.ok(key > last || keys.has(key), `${key} is not listed`);
  }

  async #deleteMany({ url, key }: Client): Promise<void> {
    const names = times(60, (index) => `gone${key}/${index}`);
    for (const name of names.slice(0, 3)) await this.#send(url, 'PUT', `/${name}`, { body: 'text' });
    const body = `<Delete>${names.map((name) => `<Object><Key>${name}</Key></Object>`).join('')}</Delete>`;
    const result = await this.#send(url, 'POST', '?delete', {
      body,
      headers: { 'content-md5': hash('md5', body, 'base64') },
    });
    assert.equal(String(result).match(/<Deleted>/g)?.length, names.length);
    assert.doesNotMatch(String(await this.#send(url, 'GET', `?list-type=2&prefix=gone${key}/`)), /<Key>/);
  }

  async #uploadArchive({ url, key, random }: Client): Promise<void> {
    const files = times(12, (index) => [`${key}-${index}`, random.bytes(index === 5 ? MIB : 2000)] as const);
    const archive = pack();
    for (const [name, bytes] of files) archive.entry({ name: name.slice(1) }, bytes);
    archive.finalize();
    const headers = { 'x-amz-meta-snowball-auto-extract': 'true' };
    await this.#send(url, 'PUT', `${key}.tar`, { body: await buffer(archive), headers });
    for (const [name, bytes] of files) this.#written.set(name, bytes);
  }

  async #select(url: string, key: string, query: string, input: string, rows: string): Promise<void> {
    const body =
      `<SelectObjectContentRequest><Expression>SELECT ${query}</Expression><ExpressionType>SQL</ExpressionType>` +
      `<InputSerialization>${input}</InputSerialization><OutputSerialization><CSV/></OutputSerialization>` +
      '</SelectObjectContentRequest>';
    const events = await this.#send(url, 'POST', `/${key}?select&select-type=2`, { body });
    if (events.includes('SlowDown')) throw new SlowDown();
    assert.ok(events.includes(rows) && events.includes('<Stats'), `the query returned ${String(events)}`);
  }

  async #send(url: string, method: string, path: string, sending: Sending = {}): Promise<Buffer> {
    const body = await buffer(await this.#open(url, method, path, sending));
    // Copies, completions and bulk deletes can report errors with status 200.
    if (method !== 'GET' && body.includes('<Error>')) throw errorOf(body);
    return body;
  }

  async #open(url: string, method: string, path: string, sending: Sending): Promise<IncomingMessage> {
    const { body = '', headers, write = (sent) => sent.end(body) } = sending;
    const isEager = body.length <= EAGER_BYTES_MAX;
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      this.#connecting = this.#connecting.then(() => {
        const all = { ...headers, 'content-length': body.length, ...(!isEager && { expect: '100-continue' }) };
        const sent = request(`${url}/bkt${path}`, { method, headers: all, agent: false }, resolve).on('error', reject);
        if (isEager) write(sent);
        else sent.once('continue', () => write(sent));
        return new Promise((next) => sent.on('error', next).on('socket', (socket) => socket.once('connect', next)));
      });
    });
    if (response.statusCode === 200) return response;
    const error = errorOf(await buffer(response));
    response.socket?.destroy();
    throw error;
  }
}

interface Client {
  readonly url: string;
  /** A path in the bucket that no other client uses. */
  readonly key: string;
  readonly random: Random;
  readonly pause: () => Promise<void>;
}

function errorOf(body: Buffer): Error {
  const codes = [...String(body).matchAll(/<Code>(\w+)/g)].map(([, code]) => code);
  return codes.length > 0 && codes.every((code) => code === 'SlowDown')
    ? new SlowDown(String(body))
    : new Error(String(body));
}
