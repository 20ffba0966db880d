/** Finds the routes of a server that take a body, and sends each its largest permitted body, eight at once. */
import { createServer, request as httpRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { ADMIN_CALLS, KMS_CALLS } from '../../../src/server/admin/routes.js';
import { operations } from '../../../src/server/s3/operations.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { sign } from './requester.js';
import { s3Request, type TableRequest } from './table-requests.js';
import { ROOT, Visitor } from './visitor.js';
import { FORM, JSON_SHAPES, TAR, TEXT, XML, YAML, ZIP, type Shapes } from './body-shapes.js';
import { temporaryFolder } from '../folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../servers/server-process.js';

const AT_ONCE = 8;
const BUCKET = 'vault';
/** For bodies that are streamed, and so have no limit as a whole. */
const STREAM_BYTES = 8 * 1024 * 1024;
/** The limit of encrypted bodies. */
const SEALED_BYTES = 262_272;
/** These admin calls take no body, and start a measurement when they are called. */
const MEASUREMENTS = /^(speedtest|profile)/;
/** The query parameters that admin calls require before they read their body. */
const PARAMETERS = `?accessKey=alice&bucket=${BUCKET}&name=one`;

export interface BodyRoute {
  readonly name: string;
  readonly sizeMax: number;
  readonly shapes: Shapes;
  readonly requestWith: (body: Buffer) => TableRequest;
  /** Only a site with peers parses the body. */
  readonly isOfSites?: boolean;
}

export class BodyLoad implements AsyncDisposable {
  readonly #browser: Visitor;
  /** Stands for a peer site that has not joined yet. */
  readonly #peer = createServer((_, response) => response.writeHead(403).end());

  private constructor(
    readonly server: ServerProcess,
    private readonly folder: Disposable,
  ) {
    this.#browser = new Visitor(server.url);
  }

  /** A server whose processes have 256 MB of heap each. */
  static async start(): Promise<BodyLoad> {
    const folder = temporaryFolder('bodies');
    const drives = ['a', 'b'].map((name) => join(String(folder), name));
    const environment = { NODE_OPTIONS: '--max-old-space-size=256', MINIO_CI_CD: '1' };
    const load = new BodyLoad(await ServerProcess.start(drives, environment), folder);
    await load.#browser.logIn(ACCESS_KEY, SECRET_KEY);
    const headers = { 'x-amz-bucket-object-lock-enabled': 'true' };
    await load.#send(signed({ method: 'PUT', target: `/${BUCKET}`, headers, body: '' }));
    await load.#send(signed({ method: 'PUT', target: `/${BUCKET}/file`, headers: {}, body: 'content' }));
    return load;
  }

  /** Finds the routes that parse a body, in the routing tables and elsewhere, each with its size limit. */
  async routes(): Promise<readonly BodyRoute[]> {
    const found: BodyRoute[] = [];
    const add = async (route: Omit<BodyRoute, 'sizeMax'>): Promise<void> => {
      const sizeMax = await this.#limitOf(route.requestWith(Buffer.from('x')));
      if (sizeMax !== undefined) found.push({ ...route, sizeMax });
    };
    for (const row of operations.filter(
      ({ method, operation }) => /PUT|POST/.test(method) && operation !== 'PutObject',
    ))
      await add({
        name: row.operation,
        shapes: row.operation === 'PutBucketPolicy' ? JSON_SHAPES : XML,
        requestWith: (body) => signed(s3Request(row, BUCKET, body)),
      });
    for (const [start, rows] of [
      ['/minio/admin/v3/', ADMIN_CALLS],
      ['/minio/kms/v1/', KMS_CALLS],
    ] as const)
      for (const { method, path } of rows)
        if (method !== 'GET' && !MEASUREMENTS.test(path)) found.push(...(await this.#adminRoute(method, start, path)));
    for (const name of ['session', 'visit', 'return', 'link', 'archive'])
      await add({
        name: `console ${name}`,
        shapes: name === 'archive' ? TEXT : JSON_SHAPES,
        requestWith: (body) => this.#ofConsole('POST', name, body),
      });
    const anonymous =
      (target: string, type: string) =>
      (body: Buffer): TableRequest => ({ method: 'POST', target, headers: { 'content-type': type }, body });
    await add({ name: 'STS', shapes: TEXT, requestWith: anonymous('/', 'application/x-www-form-urlencoded') });
    const form = anonymous(`/${BUCKET}`, 'multipart/form-data; boundary=boundary');
    const headers = { 'x-amz-meta-snowball-auto-extract': 'true' };
    const tar = (body: Buffer): TableRequest => signed({ method: 'PUT', target: `/${BUCKET}/tar`, headers, body });
    found.push(
      { name: 'form upload', sizeMax: STREAM_BYTES, shapes: FORM, requestWith: form },
      { name: 'tar upload', sizeMax: STREAM_BYTES, shapes: TAR, requestWith: tar },
    );
    return found.toSorted((a, b) => Number(a.isOfSites ?? false) - Number(b.isOfSites ?? false));
  }

  /** Returns a function that sends the prepared requests and returns their statuses, with 0 for a broken connection. */
  async prepare(route: BodyRoute, shape: string): Promise<() => Promise<number[]>> {
    if (route.isOfSites === true && !this.#peer.listening) await this.#joinSites();
    const sent = route.requestWith(route.shapes[shape]?.(route.sizeMax) ?? Buffer.alloc(0));
    return () => Promise.all(Array.from({ length: AT_ONCE }, async () => (await this.#send(sent)).status));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server.end('SIGKILL');
    this.#peer.close().closeAllConnections();
    this.folder[Symbol.dispose]();
  }

  async #adminRoute(method: string, start: string, path: string): Promise<BodyRoute[]> {
    const rest = { 'idp-config/': 'openid/one', 'tier/': 'ONE' }[path] ?? '';
    for (const query of [PARAMETERS, '']) {
      const call = path + rest + query;
      const direct = (body: Buffer): TableRequest => signed({ method, target: start + call, headers: {}, body });
      const sizeMax = await this.#limitOf(direct(Buffer.from('x')));
      if (sizeMax === undefined) continue;
      const formats = [
        [/^import-/, ZIP],
        [/job|batch/, YAML],
        [/config|inspect/, TEXT],
      ] as const;
      const shapes = formats.find(([pattern]) => pattern.test(path))?.[1] ?? JSON_SHAPES;
      const route = { name: `${method} ${path}`, sizeMax, shapes, isOfSites: path.startsWith('site-replication/') };
      if (sizeMax !== SEALED_BYTES) return [{ ...route, requestWith: direct }];
      // The console reaches the same parsers without the time that key derivation takes.
      const plain = { ...route, requestWith: (body: Buffer) => this.#ofConsole(method, `admin/${call}`, body) };
      // A header of zeros selects Argon2id.
      const sealed = {
        name: `${route.name}, encrypted`,
        sizeMax,
        shapes: { zeros: (size: number) => Buffer.alloc(size) },
        requestWith: direct,
      };
      return path === 'add-user' ? [plain, sealed] : [plain];
    }
    return [];
  }

  #ofConsole(method: string, path: string, body: string | Buffer): TableRequest {
    const headers = { 'x-mts-console': '1', origin: this.server.url, cookie: this.#browser.cookie };
    return { method, target: `${ROOT}api/${path}`, headers, body };
  }

  async #joinSites(): Promise<void> {
    await new Promise<void>((resolve) => this.#peer.listen(0, '127.0.0.1', resolve));
    const { deploymentID } = (await (await this.#browser.call('admin/info')).json()) as { deploymentID: string };
    const endpoint = `http://127.0.0.1:${(this.#peer.address() as AddressInfo).port}`;
    const message = {
      svcAcctAccessKey: 'site-replicator-0',
      svcAcctSecretKey: 'secret-of-the-sites',
      svcAcctParent: ACCESS_KEY,
      peers: {
        [deploymentID]: { name: 'own', endpoint: this.server.url, deploymentID },
        other: { name: 'other', endpoint, deploymentID: 'other' },
      },
    };
    const body = await sealPayload(SECRET_KEY, Buffer.from(JSON.stringify(message)), { kind: 'pbkdf2-aes' });
    const target = '/minio/admin/v3/site-replication/peer/join';
    const { status, text } = await this.#send(signed({ method: 'PUT', target, headers: {}, body }));
    if (status !== 200) throw new Error(`joining failed: ${text}`);
  }

  /** Announces a body of a gigabyte, and sends at most one byte. */
  async #limitOf(sent: TableRequest): Promise<number | undefined> {
    const { text } = await this.#send(sent, 2 ** 30);
    const [, limit] = /(?:longer than|at most) (\d+) bytes/.exec(text) ?? [];
    return limit === undefined ? undefined : Number(limit);
  }

  #send(
    { method, target, headers, body }: TableRequest,
    announced?: number,
  ): Promise<{ status: number; text: string }> {
    return new Promise((resolve) => {
      const length = { 'content-length': announced ?? Buffer.byteLength(body) };
      const expect = announced === undefined ? {} : { expect: '100-continue' };
      const options = { method, path: target, headers: { ...headers, ...length, ...expect }, agent: false };
      let [status, text] = [0, ''];
      const request = httpRequest(this.server.url, options, (response) => {
        status = response.statusCode ?? 0;
        response.on('data', (piece: Buffer) => {
          text ||= piece.toString('utf8', 0, 1000);
          // A download would go on to read every key.
          if (response.headers['content-type'] === 'application/zip') request.destroy();
        });
        response.on('close', () => request.destroy()).on('error', () => undefined);
      });
      // A request worker passes a request on with the first byte of its body.
      request.on('continue', () => request.write('x')).on('error', () => undefined);
      request.on('close', () => resolve({ status, text }));
      if (announced === undefined) request.end(body);
      else request.flushHeaders();
    });
  }
}

function signed(sent: TableRequest): TableRequest {
  const keys = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  return { ...sent, headers: sign({ ...sent, ...keys, payloadHash: 'UNSIGNED-PAYLOAD', timeMs: Date.now() }).headers };
}
