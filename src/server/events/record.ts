/** The event record that Amazon documents, with MinIO's additions. */
import type { EventName } from '../../shared/bucket/index.js';
import type { QueueRecord } from './event-queue.js';

export interface EventRecord {
  readonly eventVersion: '2.0';
  readonly eventSource: 'minio:s3';
  readonly awsRegion: string;
  readonly eventTime: string;
  readonly eventName: EventName;
  readonly userIdentity: { readonly principalId: string };
  readonly requestParameters: Readonly<Record<string, string>>;
  readonly responseElements: Readonly<Record<string, string>>;
  readonly s3: {
    readonly s3SchemaVersion: '1.0';
    readonly configurationId: 'Config';
    readonly bucket: {
      readonly name: string;
      readonly ownerIdentity: { readonly principalId: string };
      readonly arn: string;
    };
    readonly object: {
      /** Unencoded for clients that listen through the S3 API; form-encoded for notification targets. */
      readonly key: string;
      readonly size?: number;
      readonly eTag?: string;
      readonly contentType?: string;
      readonly userMetadata?: Readonly<Record<string, string>>;
      readonly versionId?: string;
      readonly sequencer: string;
    };
  };
  readonly source: { readonly host: string; readonly port: ''; readonly userAgent: string };
}

/** The object that was created or read; events for deleted objects have none. */
export interface ObjectContent {
  readonly size: number;
  readonly etag: string;
  readonly metadata: ReadonlyMap<string, string>;
}

export interface BucketEvent {
  readonly name: EventName;
  readonly bucket: string;
  /** Empty for an event about the bucket itself. */
  readonly key: string;
  readonly versionId?: string | undefined;
  readonly modTimeNs?: bigint | undefined;
}

/** The user and request that caused the event. */
export interface EventSource {
  /** The user's access key; for a service account, that of its parent user. */
  readonly principal: string;
  readonly address: string;
  readonly userAgent: string;
  readonly range?: string | undefined;
  readonly requestId: string;
  readonly hostId: string;
}

export interface EventOrigin {
  readonly region: string;
  readonly deploymentId: string;
  /** `http://host:port`. */
  readonly endpoint: string;
}

export function eventRecord(
  happening: BucketEvent,
  cause: EventSource,
  origin: EventOrigin,
  nowMs: number,
  content?: ObjectContent,
): EventRecord {
  const { name, bucket, key, versionId, modTimeNs } = happening;
  const { principal, address, userAgent, range, requestId, hostId } = cause;
  const { region, deploymentId, endpoint } = origin;
  const type = content?.metadata.get('content-type');
  return {
    eventVersion: '2.0',
    eventSource: 'minio:s3',
    awsRegion: region,
    eventTime: new Date(nowMs).toISOString(),
    eventName: name,
    userIdentity: { principalId: principal },
    requestParameters: {
      principalId: principal,
      ...(range !== undefined && { range }),
      region,
      sourceIPAddress: address,
    },
    responseElements: {
      'x-amz-id-2': hostId,
      'x-amz-request-id': requestId,
      'x-minio-deployment-id': deploymentId,
      'x-minio-origin-endpoint': endpoint,
    },
    s3: {
      s3SchemaVersion: '1.0',
      configurationId: 'Config',
      bucket: { name: bucket, ownerIdentity: { principalId: principal }, arn: `arn:aws:s3:::${bucket}` },
      object: {
        key,
        ...(content !== undefined && {
          ...(content.size > 0 && { size: content.size }),
          eTag: content.etag,
          ...(type !== undefined && { contentType: type }),
          userMetadata: Object.fromEntries(content.metadata),
        }),
        ...(versionId !== undefined && { versionId }),
        sequencer: (modTimeNs ?? BigInt(nowMs) * 1_000_000n).toString(16).toUpperCase(),
      },
    },
    source: { host: address, port: '', userAgent },
  };
}

/** An event on its way to a target. */
export interface SentEvent extends QueueRecord {
  readonly name: EventName;
  /** `bucket/key`. */
  readonly path: string;
  readonly time: string;
  /** The record as JSON. */
  readonly record: string;
}

export function sentEvent(record: EventRecord): SentEvent {
  const { s3, eventName: name, eventTime: time } = record;
  const { bucket, object } = s3;
  const encoded = { ...record, s3: { ...s3, object: { ...object, key: formText(object.key) } } };
  return { name, path: `${bucket.name}/${object.key}`, time, record: JSON.stringify(encoded) };
}

/** Throws a SyntaxError or TypeError if the text is not a record. */
export function readSentEvent(text: string): SentEvent {
  const { s3, eventName: name, eventTime: time } = JSON.parse(text) as EventRecord;
  const key = decodeURIComponent(s3.object.key.replaceAll('+', ' '));
  return { name, path: `${s3.bucket.name}/${key}`, time, record: text };
}

/** Go's query escaping: a space becomes a plus. */
const formText = (text: string): string =>
  encodeURIComponent(text)
    .replaceAll('%20', '+')
    .replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** The JSON message for webhooks and message brokers, which wraps the record. */
export const messageOf = ({ name, path, record }: SentEvent): string =>
  `{"EventName":${JSON.stringify(name)},"Key":${JSON.stringify(path)},"Records":[${record}]}`;
