/** Concurrent uploads. Large files use multipart upload and resume after an interruption. */
import { errorMessage } from '../../../../shared/base/error-text.js';
import { Cell } from '../base/cell.js';
import { harmless, type Consent } from '../base/consent.js';
import { API, call, CallError, isThere, refusalOf, serverBack, xml } from '../base/http.js';
import { escapeXml, pathOf } from '../base/s3.js';
import { session } from '../base/session.js';
import { t } from '../base/text.js';
import { contentTypeOf } from './content-type.js';

export type UploadState = 'waiting' | 'sending' | 'done' | 'failed' | 'exists' | 'canceled';

export interface Upload {
  readonly id: number;
  readonly bucket: string;
  readonly key: string;
  readonly file: File;
  readonly state: UploadState;
  readonly sentBytes: number;
  readonly message: string;
  /** The ETag of the object that the user has agreed to overwrite. */
  readonly replaces?: string | undefined;
}

/** Newest last. */
export const uploads = new Cell<readonly Upload[]>([]);
/** Incremented after uploads have completed, so that listings reload. */
export const stored = new Cell(0);

const AT_ONCE = 3;
const PART_SIZE = 16 * 1024 * 1024;
const PARTS_MAX = 10_000;
const FAILURES_MAX = 4;

/** The reason with which `cancel` aborts. An upload that ends for another reason keeps its parts, so it can resume. */
const CANCELED = new DOMException('canceled', 'AbortError');

let lastId = 0;
const running = new Map<number, AbortController>();

export function upload(bucket: string, files: readonly { readonly key: string; readonly file: File }[]): void {
  const added = files.map(({ key, file }): Upload => ({
    id: ++lastId,
    bucket,
    key,
    file,
    state: 'waiting',
    sentBytes: 0,
    message: '',
  }));
  uploads.set([...uploads.value.filter(({ state }) => state !== 'done' && state !== 'canceled'), ...added]);
  start();
}

export function cancel(id: number): void {
  change(id, { state: 'canceled', message: '' });
  const one = uploads.value.find((other) => other.id === id);
  if (running.has(id)) running.get(id)?.abort(CANCELED);
  else if (one !== undefined) discardParts(one);
}

export function again(id: number): void {
  change(id, { state: 'waiting', message: '' });
  start();
}

/**
 * Retries an upload, which may then overwrite the existing object if that object still has `etag`. `etag` is undefined
 * if the object has been deleted in the meantime; the upload then creates a new object.
 */
export function overwrite(_: Consent, id: number, etag: string | undefined): void {
  change(id, { replaces: etag });
  again(id);
}

export function clearDone(): void {
  uploads.set(uploads.value.filter(({ state }) => state === 'waiting' || state === 'sending'));
}

export const isUploading = (): boolean => uploads.value.some(({ state }) => state === 'waiting' || state === 'sending');

// The upload queue is kept when a session expires, so that the same user can log in again and continue. It is cleared
// when a different user logs in, who must neither see nor send the previous user's files.
let owner = session.value?.user;
session.follow(() => {
  const user = session.value?.user;
  if (user === undefined || user === owner) return;
  owner = user;
  uploads.set([]);
  for (const controller of running.values()) controller.abort();
});

function change(id: number, changes: Partial<Upload>): void {
  uploads.set(uploads.value.map((one) => (one.id === id ? { ...one, ...changes } : one)));
}

let hasStored = false;

/**
 * Makes the listings reload after completed uploads. Does nothing while a file is still queued, so that a thousand
 * files do not cause a thousand reloads.
 */
function announceStored(): void {
  if (!hasStored || uploads.value.some(({ state }) => state === 'waiting')) return;
  hasStored = false;
  stored.set(stored.value + 1);
}

function start(): void {
  for (const one of uploads.value) {
    if (running.size >= AT_ONCE) return;
    if (one.state !== 'waiting' || running.has(one.id)) continue;
    const controller = new AbortController();
    running.set(one.id, controller);
    change(one.id, { state: 'sending' });
    send(one, controller.signal)
      .then(() => {
        change(one.id, { state: 'done', sentBytes: one.file.size });
        hasStored = true;
      })
      .catch((error: unknown) => {
        if (controller.signal.aborted) return;
        const exists = error instanceof CallError && error.status === 412;
        const message = errorMessage(error);
        // If the object that was to be overwritten has been deleted, a retry creates it.
        const isGone = error instanceof CallError && error.code === 'NoSuchKey';
        change(one.id, {
          state: exists ? 'exists' : 'failed',
          sentBytes: 0,
          message,
          ...(isGone && { replaces: undefined }),
        });
      })
      .finally(() => {
        if (controller.signal.reason === CANCELED) discardParts(one);
        running.delete(one.id);
        announceStored();
        start();
      });
  }
}

async function send(one: Upload, signal: AbortSignal): Promise<void> {
  const { id, bucket, key, file, replaces } = one;
  // Overwrite only the object that the user has confirmed.
  const condition: Record<string, string> =
    replaces === undefined ? { 'if-none-match': '*' } : { 'if-match': replaces };
  const type = await contentTypeOf(file);
  const report = (sentBytes: number): void => change(id, { sentBytes });
  if (file.size <= PART_SIZE) {
    await withRetries(signal, () =>
      sendBody(pathOf(bucket, key), file, { 'content-type': type, ...condition }, report, signal),
    );
    return;
  }
  if (replaces === undefined) await refuseExisting(bucket, key, signal);
  await sendParts(one, type, condition, report, signal);
}

async function refuseExisting(bucket: string, key: string, signal: AbortSignal): Promise<void> {
  const found = await call(pathOf(bucket, key), { method: 'HEAD', signal }).catch((error: unknown) => {
    if (error instanceof CallError) return undefined;
    throw error;
  });
  if (found !== undefined) throw new CallError(412, 'PreconditionFailed', '');
}

/** Retries transient failures as soon as the server is reachable. */
async function withRetries<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  for (let failures = 1; ; failures++) {
    signal.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      const isLasting = error instanceof CallError && error.status >= 400 && error.status < 500;
      if (signal.aborted || isLasting || failures >= FAILURES_MAX) throw error;
      if (!(error instanceof CallError) || error.status === 0) {
        await serverBack();
        failures = 0;
      }
    }
  }
}

/**
 * The error for a failed upload request. Browsers report a file that was changed or deleted after its selection as a
 * network error, so one byte of the file is read to tell the two causes apart.
 */
const failureOf = (body: Blob): Promise<CallError> =>
  body
    .slice(0, 1)
    .arrayBuffer()
    .then(
      () => new CallError(0, 'ServerLost', ''),
      () => new CallError(400, 'UnreadableFile', t('The file cannot be read. Select it again.')),
    );

/** Uses XMLHttpRequest because, unlike fetch, it reports upload progress. */
function sendBody(
  path: string,
  body: Blob,
  headers: Readonly<Record<string, string>>,
  onProgress: (sentBytes: number) => void,
  signal: AbortSignal,
): Promise<XMLHttpRequest> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open('PUT', API + path);
    request.setRequestHeader('x-mts-console', '1');
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => onProgress(loaded);
    request.onload = () =>
      request.status < 300 ? resolve(request) : reject(refusalOf(request.status, request.responseText));
    request.onerror = () => void failureOf(body).then(reject);
    request.onabort = () => reject(new DOMException('canceled', 'AbortError'));
    const stop = (): void => request.abort();
    signal.addEventListener('abort', stop, { once: true });
    request.onloadend = () => signal.removeEventListener('abort', stop);
    request.send(body);
  });
}

/** The localStorage key that holds the ID of an unfinished multipart upload of this file to this destination. */
const keptName = ({ bucket, key, file }: Upload): string =>
  `mts-upload:${bucket}/${key}:${file.size}:${file.lastModified}`;

/** Aborts the file's multipart upload, if it has one. */
function discardParts(one: Upload): void {
  const uploadId = localStorage.getItem(keptName(one));
  if (uploadId === null) return;
  localStorage.removeItem(keptName(one));
  const consent = harmless('the user has canceled the upload');
  call(pathOf(one.bucket, one.key, { uploadId }), { method: 'DELETE', consent }).catch((error: unknown) =>
    change(one.id, { message: t('Canceled, but its parts remain: {reason}', { reason: errorMessage(error) }) }),
  );
}

async function sendParts(
  one: Upload,
  type: string,
  condition: Readonly<Record<string, string>>,
  report: (sentBytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const { bucket, key, file } = one;
  const partSize = Math.max(PART_SIZE, Math.ceil(file.size / PARTS_MAX));
  const { uploadId, etags } = await begin(one, type, partSize, signal);
  const count = Math.ceil(file.size / partSize);
  const sent = new Map([...etags.keys()].map((number) => [number, partSizeOf(file.size, partSize, number)]));
  const reportProgress = (): void => report([...sent.values()].reduce((sum, bytes) => sum + bytes, 0));
  const left = Array.from({ length: count }, (_, index) => index + 1).filter((number) => !etags.has(number));
  const work = async (): Promise<void> => {
    for (let number = left.shift(); number !== undefined; number = left.shift()) {
      const part = number;
      const bytes = file.slice((part - 1) * partSize, part * partSize);
      const path = pathOf(bucket, key, { partNumber: String(part), uploadId });
      const onProgress = (loaded: number): void => {
        sent.set(part, loaded);
        reportProgress();
      };
      const answer = await withRetries(signal, () => sendBody(path, bytes, {}, onProgress, signal));
      etags.set(part, answer.getResponseHeader('etag') ?? '');
    }
  };
  reportProgress();
  await Promise.all([work(), work(), work()]);
  const parts = Array.from(
    { length: count },
    (_, index) =>
      `<Part><PartNumber>${index + 1}</PartNumber><ETag>${escapeXml(etags.get(index + 1) ?? '')}</ETag></Part>`,
  );
  const body = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`;
  const answer = await call(pathOf(bucket, key, { uploadId }), { method: 'POST', body, headers: condition, signal });
  // CompleteMultipartUpload sends status 200 before the outcome is known, so the body may still hold an error.
  const text = await answer.text();
  if (text.includes('<Error>')) throw refusalOf(500, text);
  localStorage.removeItem(keptName(one));
}

const partSizeOf = (size: number, partSize: number, number: number): number =>
  Math.min(partSize, size - (number - 1) * partSize);

/** Resumes an unfinished upload of the same file, or starts a new one. */
async function begin(
  one: Upload,
  type: string,
  partSize: number,
  signal: AbortSignal,
): Promise<{ readonly uploadId: string; readonly etags: Map<number, string> }> {
  const { bucket, key, file } = one;
  const kept = localStorage.getItem(keptName(one));
  if (kept !== null) {
    const etags = await partsOf(bucket, key, kept, (number) => partSizeOf(file.size, partSize, number), signal);
    if (etags !== undefined) return { uploadId: kept, etags };
  }
  const headers = { 'content-type': type };
  // CreateMultipartUpload gets no abort signal. If the user cancels now, the upload ID in its response is still needed
  // to abort the multipart upload on the server.
  const answer = await xml(pathOf(bucket, key, { uploads: '' }), { method: 'POST', headers });
  const uploadId = answer.querySelector('UploadId')?.textContent ?? '';
  localStorage.setItem(keptName(one), uploadId);
  return { uploadId, etags: new Map() };
}

/** The ETags of the uploaded parts that have the expected size, by part number; undefined if the upload is gone. */
async function partsOf(
  bucket: string,
  key: string,
  uploadId: string,
  sizeOf: (number: number) => number,
  signal: AbortSignal,
): Promise<Map<number, string> | undefined> {
  const etags = new Map<number, string>();
  for (let marker = ''; ;) {
    const query = { uploadId, ...(marker !== '' && { 'part-number-marker': marker }) };
    const page = await xml(pathOf(bucket, key, query), { signal }).catch((error: unknown) => {
      if (error instanceof CallError && error.status === 404) return undefined;
      throw error;
    });
    if (page === undefined) return undefined;
    for (const part of page.querySelectorAll('Part')) {
      const number = Number(part.querySelector('PartNumber')?.textContent);
      if (Number(part.querySelector('Size')?.textContent) === sizeOf(number))
        etags.set(number, part.querySelector('ETag')?.textContent ?? '');
    }
    if (page.querySelector('IsTruncated')?.textContent !== 'true') return etags;
    marker = page.querySelector('NextPartNumberMarker')?.textContent ?? '';
  }
}

addEventListener('beforeunload', (event) => {
  if (isUploading() && isThere.value) event.preventDefault();
});
