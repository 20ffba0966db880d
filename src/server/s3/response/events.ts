/** Publishes the bucket notification events of a request. */
import type { EventName } from '../../../shared/bucket/index.js';
import { clientSize } from '../../../engine/content/index.js';
import type { EventSource, EventDispatcher, ObjectContent } from '../../events/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import type { EventSubject, S3Context } from '../handler.js';
import { etagOf, TAGGING_KEY } from '../parameters/metadata.js';
import { listed } from './presented.js';

export function publishEvent(
  context: S3Context,
  dispatcher: EventDispatcher,
  { bucket, name, about }: { readonly bucket: string; readonly name: EventName; readonly about: EventSubject },
  cause: EventSource,
): Promise<void> {
  const { key, versionId } = about;
  const happening = { name, bucket, key, versionId: versionId === NULL_VERSION_ID ? undefined : versionId };
  if (!('kind' in about)) return dispatcher.publish(happening, cause);
  return dispatcher.publish({ ...happening, modTimeNs: about.modTimeNs }, cause, () =>
    contentOf(context, bucket, about),
  );
}

/** Stored with the user metadata, but omitted from events. */
const OMITTED_METADATA: ReadonlySet<string> = new Set(['etag', TAGGING_KEY.toLowerCase()]);

async function contentOf(context: S3Context, bucket: string, info: ObjectInfo): Promise<ObjectContent> {
  const seen = await listed(context, bucket, info);
  const metadata = new Map([...info.metaUser].filter(([name]) => !OMITTED_METADATA.has(name.toLowerCase())));
  return { size: clientSize(info), etag: etagOf(seen), metadata };
}
