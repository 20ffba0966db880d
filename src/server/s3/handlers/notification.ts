/** Bucket notification rules, and clients that listen for events. */
import { pause } from '../../../shared/base/index.js';
import {
  arnOf,
  isEventIn,
  isKeyIn,
  notificationDocument,
  notificationRules,
  parseNotification,
  type NotificationRule,
} from '../../../shared/bucket/index.js';
import type { EventDispatcher, EventRecord } from '../../events/index.js';
import { xmlDocument } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { ListenParameters } from '../parameters/notification.js';
import type { ApplyDocument } from './bucket-document.js';

const NAME = 'NotificationConfigXML';

export const getBucketNotification: Handler = async ({ store }, { bucket }) => {
  const stored = (await store.bucketSettings(bucket)).documents.get(NAME);
  const body = stored ?? xmlDocument('NotificationConfiguration', '');
  return xmlResponse(body);
};

export const applyBucketNotification: ApplyDocument = async ({ store, region, events }, bucket, read) => {
  const settings = await store.bucketSettings(bucket);
  const rules = parseNotification(await read(), region);
  // Existing rules may name a target that has since been removed: clients send them back along with new rules.
  refuseUnknown(rules, [...(events?.targets ?? []), ...notificationRules(settings).map(({ target }) => target)]);
  await store.updateBucket(bucket, new Map([[NAME, Buffer.from(notificationDocument(rules, region))]]));
};

function refuseUnknown(rules: readonly NotificationRule[], known: readonly string[]): void {
  const unknown = rules.find(({ target }) => !known.includes(target));
  if (unknown === undefined) return;
  const others = known.length === 0 ? 'none' : [...new Set(known)].map((target) => arnOf(target, '')).join(', ');
  throw new S3Error(
    'InvalidArgument',
    `The notification target ${arnOf(unknown.target.slice(0, 100), '')} does not exist. Configured targets: ` +
      `${others}. A new target takes effect after a server restart.`,
  );
}

/** True for a request that listens for events, and so lasts as long as its client stays connected. */
export const listensForEvents = (url: string): boolean => /[?&]events(=|&|$)/.test(url);

/** Maximum events queued for a slow client. Beyond it the stream ends, so the client knows that it missed some. */
const WAITING_MAX = 10_000;
const BLANK_MS = 500;

export const listenNotification: Handler<ListenParameters> = async ({ store, events }, request, parameters) => {
  const { bucket, signal, permission } = request;
  if (bucket !== '') await store.bucketSettings(bucket);
  if (events === undefined)
    throw new S3Error('NotImplemented', 'Bucket notifications are not available on this server.');
  const isWanted = ({ eventName, s3 }: EventRecord): boolean =>
    (bucket === '' || s3.bucket.name === bucket) &&
    isEventIn(eventName, parameters.events) &&
    isKeyIn(s3.object.key, parameters);
  // A subscription to all buckets shows only those that the requester may listen to.
  const mayListen = (name: string): Promise<boolean> | true =>
    bucket !== '' || permission.may('ListenNotification', name, '');
  return {
    status: 200,
    // Disable proxy buffering.
    headers: { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-cache', 'X-Accel-Buffering': 'no' },
    body: { stream: lines(events, isWanted, mayListen, parameters.pingSeconds, signal), length: undefined },
  };
};

async function* lines(
  events: EventDispatcher,
  isWanted: (record: EventRecord) => boolean,
  mayListen: (bucket: string) => Promise<boolean> | true,
  pingSeconds: number | undefined,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  const done = new AbortController();
  const ended = AbortSignal.any([signal, done.signal, events.closing]);
  const waiting: EventRecord[] = [];
  let wake = new AbortController();
  events.follow((record) => {
    if (isWanted(record)) waiting.push(record);
    if (waiting.length > WAITING_MAX) done.abort();
    wake.abort();
  }, ended);
  const [quiet, quietMs] = pingSeconds === undefined ? [' ', BLANK_MS] : ['{"Records":null}\n', pingSeconds * 1000];
  const takeWaiting = async (): Promise<string> => {
    let text = '';
    for (const record of waiting.splice(0))
      if (await mayListen(record.s3.bucket.name)) text += `${JSON.stringify({ Records: [record] })}\n`;
    return text;
  };
  try {
    // The first keep-alive signals to the client that it will miss no events from here on.
    for (let text = quiet; !ended.aborted; text = (await takeWaiting()) || quiet) {
      yield Buffer.from(text);
      if (waiting.length > 0) continue;
      wake = new AbortController();
      await pause(quietMs, AbortSignal.any([wake.signal, ended]));
    }
  } finally {
    done.abort();
  }
}
