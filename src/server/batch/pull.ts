/** A replicate job whose source is another server. Each version is written through this server's own S3 API. */
import { entriesOf, isS3Error, type Marker, type Page, type VersionEntry } from '../../shared/client/index.js';
import { msToNs, NULL_VERSION_ID, type DeleteMarker } from '../../shared/format/index.js';
import { Copier } from './copy.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { isInPeriod, passesFilter } from './filter.js';
import { walkListing, type Lister } from './keys.js';
import { localClient } from './local-client.js';
import { ItemDenied } from './permissions.js';
import { openRemote } from './remote-object.js';
import type { RemoteBucket } from './remote.js';
import type { Run } from './run.js';
import { localTarget, type Target } from './target.js';

interface Pull {
  readonly run: Run<ReplicateDefinition>;
  readonly remote: RemoteBucket;
  readonly copier: Copier;
}

export async function pull(run: Run<ReplicateDefinition>, remote: RemoteBucket): Promise<void> {
  const { tools, task, definition, starter, startedMs } = run.options;
  const { bucket, prefixes, filter } = definition;
  let known: { readonly secret: string; readonly target: Target } | undefined;
  await walkListing(task, { bucket, prefixes, list: remoteLister(run, remote) }, async ({ key, versions }) => {
    const { credentials } = await starter.current();
    if (known?.secret !== credentials.secretKey) {
      const s3 = localClient(tools.localS3(), credentials, starter.delegation);
      known = { secret: credentials.secretKey, target: localTarget(tools, bucket, s3) };
    }
    const copier = new Copier({ run, target: known.target, keepsNullId: true, key });
    let previousNs = 0n;
    for (const entry of versions.toReversed()) {
      // A listing has times in milliseconds only. Add a nanosecond to a version with the same time as the one before,
      // so that the copies keep their order.
      const listedNs = msToNs(entry.modifiedAt.getTime());
      const modTimeNs = (previousNs = listedNs > previousNs ? listedNs : previousNs + 1n);
      if (!isInPeriod(filter, entry.modifiedAt.getTime(), startedMs)) continue;
      await run.attempt(
        { ...entry, bytes: entry.sizeBytes },
        () => copy({ run, remote, copier }, entry, modTimeNs),
        async () => void (await remote.check()),
      );
    }
  });
}

function remoteLister(
  { options: { definition, task } }: Run<ReplicateDefinition>,
  { s3, bucket }: RemoteBucket,
): Lister<VersionEntry> {
  const latest = { versionId: NULL_VERSION_ID, isLatest: true, isDeleteMarker: false };
  const pageOf = async (prefix: string, after: string, marker: Marker | undefined): Promise<Page<VersionEntry>> => {
    const options = {
      prefix,
      marker,
      signal: task.signal,
      ...(marker === undefined && after !== '' && { startAfter: after }),
    };
    if (definition.keepsVersions) return s3.listVersions(bucket, options);
    const page = await s3.listObjects(bucket, options);
    return { ...page, entries: page.entries.map((entry) => ({ ...entry, ...latest })) };
  };
  return (prefix, after) => entriesOf((marker) => pageOf(prefix, after, marker));
}

async function copy(pulling: Pull, entry: VersionEntry, modTimeNs: bigint): Promise<'done' | 'skipped'> {
  const { run, remote, copier } = pulling;
  const { definition, startedMs } = run.options;
  if (entry.isDeleteMarker) {
    const { versionId } = entry;
    const marker: DeleteMarker = { kind: 'delete-marker', versionId, modTimeNs, metaSys: new Map(), isFree: false };
    if (!passesFilter(definition.filter, marker, startedMs)) return 'skipped';
    await copier.copyMarker(marker, entry.isLatest);
    return 'done';
  }
  try {
    const { object, layout } = await openRemote(run, remote, entry, modTimeNs);
    if (!passesFilter(definition.filter, object.version, startedMs)) return 'skipped';
    if (object.encryption !== undefined && run.options.tools.kms === undefined)
      throw new ItemDenied(
        `the object is encrypted (${object.encryption}), but this server has no KMS; set MINIO_KMS_SECRET_KEY`,
      );
    await copier.copyObject(object, layout);
    return 'done';
  } catch (error) {
    if (!isS3Error(error) || ![404, 405, 412].includes(error.status)) throw error;
    // These statuses suggest that the version was deleted, but a proxy or a damaged source returns them too. Skip the
    // version only if the source's listing confirms that it is gone.
    if (!(await isListed(pulling, entry))) return 'skipped';
    // The object may have been overwritten. Throw a plain Error, so that the job retries and copies the new content.
    throw new Error(`the source lists the version, but a request for it failed: ${error.message}`, { cause: error });
  }
}

async function isListed({ run, remote }: Pull, { key, versionId }: VersionEntry): Promise<boolean> {
  for await (const entry of remoteLister(run, remote)(key, '')) {
    // A key is listed before all longer keys with the same prefix, so its versions end here.
    if (entry.key !== key) break;
    if (entry.versionId === versionId) return true;
  }
  return false;
}
