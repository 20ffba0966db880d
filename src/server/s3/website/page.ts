/** Turns the S3 response for an object into that of a web server: its headers, and the charset of text. */
import type { S3Response } from '../handler.js';

/**
 * The headers that a website sends. All others are withheld from visitors. For example, the `mc-attrs` and
 * `s3cmd-attrs` metadata, which an upload with `--preserve` stores, contains user names from the uploader's machine.
 */
const PAGE_HEADERS =
  /^(?:content-.+|cache-control|expires|etag|last-modified|accept-ranges|x-amz-version-id|x-amz-meta-(?!(?:mc|s3cmd)-attrs$).+)$/i;
const TEXT = /^(?:text\/|application\/(?:x-)?javascript\b)/i;
/** The encoding of a text is judged by this many bytes at its start. */
const SAMPLE_BYTES = 16 * 1024;

/** How a document names its own encoding, which a charset in the header would override. */
const DECLARATIONS: readonly (readonly [type: RegExp, declaration: RegExp])[] = [
  [/^text\/html/i, /<meta\s[^<>]*?charset\s*=[\s"']*([\w-]+)/i],
  [/^text\/css/i, /^@charset "([\w-]+)/],
  [/^text\/x[ms]l/i, /^<\?xml\s[^<>]*?encoding\s*=[\s"']*([\w-]+)/],
];

/**
 * @param readRange reads a range of the same object. It fetches the first bytes, to detect the charset, if `object` is
 * not a 200 response with a body (for example, the response to a HEAD or a range request).
 */
export async function asPage(
  object: S3Response,
  readRange: (range: string) => Promise<S3Response>,
): Promise<S3Response> {
  const headers = Object.fromEntries(Object.entries(object.headers ?? {}).filter(([name]) => PAGE_HEADERS.test(name)));
  // Omit Content-Type from a 304. A cache would use it to replace its stored Content-Type, and so lose the charset that
  // is added below.
  if (object.status === 304) delete headers['Content-Type'];
  const page = { ...object, headers };
  const { 'Content-Type': type = '', 'Content-Encoding': encoding, 'Content-Length': length } = headers;
  if (!TEXT.test(type) || /;\s*charset=/i.test(type) || encoding !== undefined || length === '0') return page;
  const isWhole = page.status === 200 && page.body !== undefined;
  try {
    const [start, peeked] = await peek(isWhole ? page : await readRange(`bytes=0-${SAMPLE_BYTES - 1}`));
    if (isUtf8(type, start.subarray(0, SAMPLE_BYTES))) headers['Content-Type'] = `${type}; charset=utf-8`;
    if (isWhole) return peeked;
    await discard(peeked);
    return page;
  } catch (error) {
    if (!isWhole) await discard(page);
    throw error;
  }
}

function isUtf8(type: string, sample: Uint8Array): boolean {
  let text: string;
  try {
    // The sample can end within a character.
    text = new TextDecoder('utf-8', { fatal: true }).decode(sample, { stream: sample.length === SAMPLE_BYTES });
  } catch {
    return false;
  }
  const [, declaration] = DECLARATIONS.find(([pattern]) => pattern.test(type)) ?? [];
  return /^utf-?8$/i.test(declaration?.exec(text)?.[1] ?? 'utf-8');
}

/** Returns the start of the body, and a response that still has all of it. */
async function peek(response: S3Response): Promise<[start: Uint8Array, response: S3Response]> {
  const { body = '' } = response;
  if (typeof body === 'string') return [Buffer.from(body), response];
  if (body instanceof Uint8Array) return [body, response];
  const pieces = body.stream[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < Math.min(SAMPLE_BYTES, body.length ?? Infinity)) {
    const step = await pieces.next();
    if (step.done === true) break;
    // This copies the piece, whose memory the store reuses for the next one.
    start = Buffer.concat([start, step.value]);
  }
  async function* whole(): AsyncGenerator<Uint8Array> {
    try {
      yield start;
      for (let step = await pieces.next(); step.done !== true; step = await pieces.next()) yield step.value;
    } finally {
      await pieces.return?.();
    }
  }
  return [start, { ...response, body: { ...body, stream: whole() } }];
}

/** Closes the object behind a response. It reads one piece first, because an unstarted generator skips its cleanup. */
export async function discard({ body }: S3Response): Promise<void> {
  if (typeof body !== 'object' || body instanceof Uint8Array) return;
  const pieces = body.stream[Symbol.asyncIterator]();
  await pieces.next();
  await pieces.return?.();
}
