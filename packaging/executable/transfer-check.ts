/** Runs an executable as a server on loopback and as its client, and compares large objects with the bytes sent. */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { Client } from 'minio';
import { Agent, fetch, FormData, type RequestInit, type Response } from 'undici';
import { errorMessage } from '../../src/shared/base/error-text.js';

const HOST = '127.0.0.1';
const BUCKET = 'check';
const ACCESS_KEY = 'release-check';
/** This is above the size at which the CLI transfers an object in parts. */
const OBJECT_BYTES = 20_000_000;
const PART_BYTES = 8_000_000;
/** It only ends a check that hangs, so it allows for a build under emulation. */
const LIMIT_SECONDS = 600;

/** An S3 client that shares no code with mts and never retries. The SDK only signs its requests. */
class Bucket {
  readonly #signer: Client;
  /** Unlike the global agent, this one never uses a proxy. */
  readonly #dispatcher = new Agent();

  constructor(port: number, secretKey: string) {
    const address = { endPoint: HOST, port, useSSL: false, region: 'us-east-1' };
    this.#signer = new Client({ ...address, accessKey: ACCESS_KEY, secretKey });
  }

  async get(key: string): Promise<Buffer> {
    return Buffer.from(await (await this.send('GET', key)).arrayBuffer());
  }

  async postForm(key: string, content: Buffer): Promise<void> {
    const policy = this.#signer.newPostPolicy();
    policy.setBucket(BUCKET);
    policy.setKey(key);
    const { postURL, formData } = await this.#signer.presignedPostPolicy(policy);
    const body = new FormData();
    for (const [name, value] of Object.entries(formData)) body.set(name, value);
    body.set('file', new Blob([content]));
    await this.#fetch(postURL, { method: 'POST', body });
  }

  async putParts(key: string, content: Buffer): Promise<void> {
    const created = await this.send('POST', key, null, { uploads: '' });
    const uploadId = /<UploadId>([^<]+)/.exec(await created.text())?.[1] ?? '';
    let parts = '';
    for (let start = 0; start < content.length; start += PART_BYTES) {
      const [partNumber, part] = [String(start / PART_BYTES + 1), content.subarray(start, start + PART_BYTES)];
      const { headers } = await this.send('PUT', key, part, { partNumber, uploadId });
      parts += `<Part><PartNumber>${partNumber}</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`;
    }
    const list = `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`;
    await (await this.send('POST', key, list, { uploadId })).text();
  }

  async send(method: string, key: string, body: Buffer | string | null = null, query = {}): Promise<Response> {
    return this.#fetch(await this.#signer.presignedUrl(method, BUCKET, key, LIMIT_SECONDS, query), { method, body });
  }

  async #fetch(url: string, request: RequestInit): Promise<Response> {
    const response = await fetch(url, { ...request, dispatcher: this.#dispatcher });
    if (!response.ok) throw new Error(`HTTP ${response.status}: ${await response.text()}`);
    return response;
  }
}

function compare(received: Buffer, sent: Buffer): void {
  if (!received.equals(sent))
    throw new Error(`the ${received.length} bytes received differ from the ${sent.length} bytes sent`);
}

/**
 * Rejects unless every transfer is intact. The executable inherits no variable, and so no configuration and no proxy.
 * @param home an empty directory
 */
export async function checkTransfers(executable: string, home: string): Promise<void> {
  const secretKey = randomBytes(16).toString('hex');
  const options = (env: NodeJS.ProcessEnv) =>
    ({
      cwd: home,
      env: { HOME: home, TMPDIR: home, ...env },
      timeout: LIMIT_SECONDS * 1000,
      killSignal: 'SIGKILL',
    }) as const;
  const server = spawn(
    executable,
    ['server', '--json', '--address', `${HOST}:0`, join(home, 'drive{1...4}')],
    options({
      MINIO_ROOT_USER: ACCESS_KEY,
      MINIO_ROOT_PASSWORD: secretKey,
      MINIO_CI_CD: '1',
      MTS_REQUEST_WORKERS: '2',
    }),
  );
  // The request workers share the server's pipes, so this also waits for them.
  const closed = new Promise((resolve) => server.once('close', resolve));
  let output = '';
  let step = 'server startup';
  try {
    const port = await new Promise<number>((resolve, reject) => {
      server.on('error', reject).once('close', (code, signal) => reject(new Error(`it ended with ${signal ?? code}`)));
      for (const stream of [server.stdout, server.stderr])
        stream.on('data', (chunk: Buffer) => {
          output += String(chunk);
          const match = /"api":\["http:[^"]+:(\d+)"/.exec(output);
          if (match !== null) resolve(Number(match[1]));
        });
    });
    const client = options({ MC_HOST_own: `http://${ACCESS_KEY}:${secretKey}@${HOST}:${port}` });
    const mts = (...args: string[]): Promise<unknown> => promisify(execFile)(executable, args, client);
    await mts('mb', `own/${BUCKET}`);

    const bucket = new Bucket(port, secretKey);
    const transfers: Record<string, (key: string, content: Buffer) => Promise<unknown>> = {
      PUT: (key, content) => bucket.send('PUT', key, content),
      form: (key, content) => bucket.postForm(key, content),
      multipart: (key, content) => bucket.putParts(key, content),
      CLI: async (key, content) => {
        writeFileSync(join(home, 'sent'), content);
        await mts('cp', '--retries=1', './sent', `own/${BUCKET}/${key}`);
        await mts('cp', '--retries=1', `own/${BUCKET}/${key}`, './received');
        compare(readFileSync(join(home, 'received')), content);
      },
    };
    for (const [name, transfer] of Object.entries(transfers)) {
      step = `${name} transfer`;
      const content = randomBytes(OBJECT_BYTES);
      await transfer(name, content);
      compare(await bucket.get(name), content);
    }
  } catch (cause) {
    const failure = `${basename(executable)} failed the ${step} check: ${errorMessage(cause)}`;
    throw new Error(`${failure}\nServer output:\n${output}`, { cause });
  } finally {
    server.kill('SIGKILL');
    await closed;
  }
}
