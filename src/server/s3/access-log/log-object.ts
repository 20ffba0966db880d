/** Writes a log object like a client PUT, with the bucket's default encryption and notifications. */
import { OWNER } from '../access/permission.js';
import { inOnePiece } from '../form/upload.js';
import { plainBody } from '../request/body.js';
import { publishEvent } from '../response/events.js';
import type { S3Context } from '../handler.js';
import { putObject } from '../handlers/put-object.js';
import type { Random } from '../../../shared/base/index.js';
import { logKey, type LogDestination } from './destination.js';

const CAUSE = {
  principal: 'logging.s3.amazonaws.com',
  address: '',
  userAgent: '',
  range: undefined,
  requestId: '',
  hostId: '',
};

/** @throws the same errors as PutObject */
export async function writeLogObject(
  context: S3Context,
  destination: LogDestination,
  text: Uint8Array,
  { nowMs, random }: { readonly nowMs: number; readonly random: Random },
): Promise<void> {
  const { bucket } = destination;
  const { events } = context;
  const key = logKey(destination, nowMs, Buffer.from(random.bytes(8)).toString('hex').toUpperCase());
  const body = plainBody(text.length, () => inOnePiece(text));
  await putObject(
    context,
    {
      bucket,
      key,
      body,
      permission: OWNER,
      signal: new AbortController().signal,
      publish: (name, about) =>
        events === undefined || events.isIdle
          ? undefined
          : publishEvent(context, events, { bucket, name, about }, CAUSE),
    },
    {
      metaUser: new Map([['content-type', 'text/plain']]),
      storageClass: undefined,
      encryption: undefined,
      lock: undefined,
      acl: undefined,
      conditions: undefined,
      origin: undefined,
      claims: { md5: undefined, checksums: new Map(), algorithm: undefined },
    },
  );
}
