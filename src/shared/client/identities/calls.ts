/** Admin API calls for identities. Bodies that contain secrets are encrypted with the caller's secret key. */
import { payloadKeysOf, type SealKind } from '../../encoding/index.js';
import { jsonObjects } from '../admin/json-stream.js';
import { responseBytes } from '../admin/response.js';
import type { S3 } from '../s3.js';
import type { S3ClientResponse, S3Request } from '../s3-request.js';
import type { Query } from '../sign.js';

type Method = 'GET' | 'PUT' | 'POST' | 'DELETE';

interface CallOptions extends Pick<S3Request, 'isSlow'> {
  readonly query?: Query;
  readonly body?: Uint8Array;
  /** 1 sends the request once only. */
  readonly attempts?: number | undefined;
  readonly signal?: AbortSignal;
}

function requestOf(method: Method, path: string, { query, body, attempts, signal, isSlow }: CallOptions): S3Request {
  const headers = body === undefined ? {} : { 'content-type': 'application/octet-stream' };
  return { method, plainPath: `/minio/admin/v3/${path}`, query, headers, body, attempts, signal, isSlow };
}

export class IdentityCalls {
  constructor(
    readonly s3: S3,
    private readonly sealKind?: SealKind,
  ) {}

  send(method: Method, path: string, options: CallOptions = {}): Promise<S3ClientResponse> {
    return this.s3.request(requestOf(method, path, options));
  }

  /** The JSON objects of a response, as they arrive. */
  async *objects(method: Method, path: string, options: CallOptions): AsyncGenerator<unknown, void> {
    yield* jsonObjects((await this.s3.stream(requestOf(method, path, options))).body);
  }

  async bytes(method: Method, path: string, options?: CallOptions): Promise<Buffer> {
    return responseBytes(await this.send(method, path, options));
  }

  async json<T>(method: Method, path: string, options?: CallOptions): Promise<T> {
    return JSON.parse((await this.bytes(method, path, options)).toString('utf8')) as T;
  }

  /** Encrypts a request body. */
  async seal(value: unknown): Promise<Buffer> {
    await this.s3.refreshCredentials();
    const plain = Buffer.from(typeof value === 'string' ? value : JSON.stringify(value));
    return payloadKeysOf(this.s3.credentials).seal(plain, this.sealKind);
  }

  /** Decrypts and parses the response; undefined if it is empty. */
  async sealed<T>(method: Method, path: string, options?: CallOptions): Promise<T | undefined> {
    const text = await this.sealedText(method, path, options);
    return text === '' ? undefined : (JSON.parse(text) as T);
  }

  /** Decrypts the response, which may be empty. */
  async sealedText(method: Method, path: string, options?: CallOptions): Promise<string> {
    return this.unseal(await this.bytes(method, path, options));
  }

  async unseal(bytes: Buffer): Promise<string> {
    return bytes.length === 0 ? '' : (await payloadKeysOf(this.s3.credentials).unseal(bytes)).toString('utf8');
  }
}
