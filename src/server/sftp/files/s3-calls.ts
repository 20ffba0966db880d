/**
 * Sends the S3 requests of one SFTP session to this server's own S3 API, over in-memory connections. The requests carry
 * the SFTP user's credentials and the client's IP address.
 */
import {
  createServer,
  request,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type Server,
} from 'node:http';
import { text } from 'node:stream/consumers';
import type { Clock } from '../../../shared/base/index.js';
import { encodeStrict, parseResponse, textOf, type XmlElement } from '../../../shared/client/index.js';
import type { Authority } from '../../iam/index.js';
import { connectInMemory, type ClientInfo, type RequestHandler } from '../../../shared/net/index.js';
import {
  Access,
  encodePath,
  markFileTransfer,
  OwnRequests,
  requestOfClient,
  storedFolder,
  type AccessStore,
  type Credentials,
  type FileTransfer,
  type Permission,
} from '../../s3/index.js';
import { SftpError } from '../status.js';

export interface S3Tools {
  readonly s3: RequestHandler;
  readonly region: string;
  readonly authority: Authority;
  readonly store: AccessStore & Parameters<typeof storedFolder>[0];
  readonly clock: Clock;
}

export interface ObjectName {
  readonly bucket: string;
  readonly key: string;
}

type Method = 'GET' | 'HEAD' | 'PUT' | 'DELETE';

/** Identifies SFTP in events, logs and policy conditions. */
const HEADERS = { host: 'localhost', 'user-agent': 'mts-sftp' };
/** Enough for an encoded path and a copy source of the greatest length, and for any object's metadata. */
const maxHeaderSize = 64 * 1024;

export class S3Calls {
  readonly #server: Server;
  readonly #running = new Set<ClientRequest>();
  /** The uploads in progress, keyed by the server's end of their in-memory connection. */
  readonly #transfers = new WeakMap<object, FileTransfer>();
  #isAborted = false;

  constructor(
    private readonly user: { readonly credentials: Credentials },
    private readonly client: ClientInfo,
    private readonly tools: S3Tools,
  ) {
    const signer = new OwnRequests(tools.region);
    const handler: RequestHandler = (message, response) => {
      signer.sign(message, user.credentials, this.nowMs);
      markFileTransfer(message, this.#transfers.get(message.socket));
      tools.s3(message, response);
    };
    this.#server = createServer({ maxHeaderSize }, handler).on('checkContinue', handler);
  }

  get nowMs(): number {
    return this.tools.clock.now();
  }

  /** A number that changes whenever any user or policy changes. */
  get identityRevision(): number {
    return this.tools.authority.revision;
  }

  /** The `BUCKET/KEY` patterns that the user's own policies name. They do not prove that a given request is allowed. */
  grantedPaths(): readonly string[] {
    return this.#permission().grantedPaths();
  }

  /**
   * How a folder is stored: `marker` if the empty object `FOLDER/` exists, `prefix` if only other keys begin with
   * `FOLDER/`, and otherwise `absent`. Needs no permission to list, but is undefined unless the user may upload there.
   */
  storedFolder({ bucket, key }: ObjectName): ReturnType<typeof storedFolder> {
    return storedFolder(this.tools.store, this.#permission(), bucket, `${key}/`);
  }

  #permission(): Permission {
    const { authority, store, clock } = this.tools;
    const { accessKey, sessionToken } = this.user.credentials;
    const who = authority.requester(accessKey, sessionToken, this.client);
    return new Access(authority, store, clock).of(requestOfClient(this.client, HEADERS), undefined, who);
  }

  /** Starts an S3 request. The caller must end or destroy it. */
  start(
    method: Method,
    { bucket, key }: ObjectName,
    headers: OutgoingHttpHeaders = {},
    query = '',
    transfer?: FileTransfer,
  ): ClientRequest {
    if (this.#isAborted) throw new SftpError('failure', 'The server is stopping.');
    const sent = request({
      method,
      path: encodePath(key === '' ? `/${bucket}` : `/${bucket}/${key}`) + query,
      headers: { ...HEADERS, ...headers },
      maxHeaderSize,
      createConnection: () => {
        if (transfer !== undefined) this.#server.once('connection', (end) => this.#transfers.set(end, transfer));
        return connectInMemory(this.#server, this.client);
      },
    });
    this.#running.add(sent);
    return sent.once('close', () => this.#running.delete(sent));
  }

  /** Ends the requests in progress and refuses new ones. */
  abort(): void {
    this.#isAborted = true;
    for (const sent of this.#running) sent.destroy();
  }

  /** A request without a body. Returns the response's headers. Throws an SftpError. */
  async call(method: Method, name: ObjectName, headers?: OutgoingHttpHeaders): Promise<IncomingHttpHeaders> {
    return (await responseTo(this.start(method, name, headers).end())).resume().headers;
  }

  /** Lists the objects of a bucket, or all buckets if `bucket` is empty. Throws an SftpError. */
  async list(bucket: string, parameters: Readonly<Record<string, string>> = {}): Promise<XmlElement> {
    const query = Object.entries(parameters).map(([name, value]) => `${name}=${encodeStrict(value)}`);
    const response = await responseTo(this.start('GET', { bucket, key: '' }, {}, `?${query.join('&')}`).end());
    const root = parseResponse(await text(response));
    if (root === undefined) throw new SftpError('failure', 'The listing could not be read.');
    return root;
  }
}

/** The successful response. Throws an SftpError for any other outcome. */
export async function responseTo(sent: ClientRequest): Promise<IncomingMessage> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    sent.on('response', resolve).on('error', () => reject(new SftpError('failure', 'The request was interrupted.')));
  });
  const { statusCode = 500, headers } = response;
  if (statusCode < 300) return response;
  const document = parseResponse(await text(response));
  const code = textOf(document, 'Code') || String(headers['x-minio-error-code'] ?? statusCode);
  const message = textOf(document, 'Message') || String(headers['x-minio-error-desc'] ?? '').slice(1, -1);
  const isMissing = /^NoSuch(?:Key|Bucket)$/.test(code) || (code === 'InvalidBucketName' && sent.method !== 'PUT');
  throw new SftpError(isMissing ? 'missing' : statusCode === 403 ? 'denied' : 'failure', `${code}: ${message}`, code);
}
