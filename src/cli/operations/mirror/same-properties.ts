/** Compares the attributes and metadata of two entries with equal content, and updates them without a transfer. */
import { isErrno } from '../../../shared/base/index.js';
import {
  compareFieldsOf,
  differingFields,
  isDescriptive,
  isS3Error,
  loadVersionUpdate,
  missingLock,
  type VersionDescription,
} from '../../../shared/client/index.js';
import type { TransferContext } from '../transfer/context.js';
import { copyItem, type CopyOptions } from '../transfer/copy-item.js';
import { Repeatable } from '../transfer/errors.js';
import {
  applyAttributes,
  ATTRIBUTES_HEADER,
  fileAttributes,
  hasAttributes,
  needsAttributes,
  storedAttributes,
} from '../transfer/file-attributes.js';
import {
  childLocation,
  isLink,
  locationName,
  pathOf,
  type Location,
  type RemoteLocation,
} from '../transfer/location.js';
import { describeSource, type LocalEntry } from '../transfer/metadata.js';
import { readMetadataFile, setMetadataFile } from '../transfer/metadata-files.js';
import { lstatOf, stat } from '../transfer/quick-files.js';
import { reportAttributes } from '../transfer/sink/local-file.js';
import { isSettled } from '../transfer/source/file-source.js';
import { ObjectSource } from '../transfer/source/object-source.js';
import { metadataFileOf, sourceAttributes } from '../transfer/to-file.js';
import { LOCK_PROPERTY } from '../transfer/to-object.js';
import type { KnownPairs } from './known-pairs.js';
import { isFolder, type MirrorEntry } from './listing.js';

/** What makes the target equal: a function that changes it, or a new copy. Undefined if it is equal. */
export type Update = (() => Promise<void>) | 'copy' | undefined;

/** The names of the headers in which two descriptions differ, and `tags`. */
export const differingMetadata = (a: VersionDescription, b: VersionDescription): string[] =>
  differingFields(compareFieldsOf(a), compareFieldsOf(b)).filter((name) => name === 'tags' || isDescriptive(name));

export class PropertyComparison {
  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly options: CopyOptions & { readonly isOverwriting: boolean },
    private readonly known: KnownPairs,
    private readonly context: TransferContext,
  ) {}

  async updateFor(from: MirrorEntry, to: MirrorEntry): Promise<Update> {
    const { isPreserving, isOverwriting, writesMetadataFiles = false } = this.options;
    const isWanted = isOverwriting
      ? isPreserving || writesMetadataFiles
      : writesMetadataFiles && this.target.kind === 'local';
    // The destination of a link in the target is another file.
    if (!isWanted || to.isLink === true) return undefined;
    const target = childLocation(this.target, to.name);
    try {
      return await (target.kind === 'local'
        ? this.#ofFile(from, to, pathOf(target))
        : this.#ofObject(from, to, target));
    } catch (error) {
      // The next run sees an entry that has changed since it was listed.
      if (error instanceof Repeatable || isS3Error(error, 'NoSuchKey') || isErrno(error, 'ENOENT')) return undefined;
      if (!(error instanceof Error)) throw error;
      if (!isS3Error(error) || error.status !== 403) return () => Promise.reject(error);
      this.context.onLoss(
        'changes of attributes and metadata',
        locationName(target),
        'comparing them requires s3:GetObject',
      );
      return undefined;
    }
  }

  async #open(folder: Location, entry: MirrorEntry): Promise<ObjectSource | LocalEntry> {
    const location = childLocation(folder, entry.name);
    if (location.kind === 'remote')
      return new ObjectSource({ ...location, versionId: entry.versionId }, entry, this.context);
    return { name: pathOf(location), stats: await (isLink(location) ? lstatOf : stat)(pathOf(location)) };
  }

  async #ofFile(from: MirrorEntry, to: MirrorEntry, path: string): Promise<Update> {
    const { options, known } = this;
    const isCached = this.source.kind === 'remote' && options.writesMetadataFiles !== true;
    const pair = [to.name, `attributes ${from.state} ${from.modifiedMs}`, to.state] as const;
    if (isCached && known.has(...pair)) return undefined;
    const [source, stats] = [await this.#open(this.source, from), await lstatOf(path)];
    // An invalid metadata file is written again.
    const stored = await readMetadataFile(path).catch(() => undefined);
    if (stored !== undefined && !options.isOverwriting) return undefined;
    const metadata = stats.isFile() ? await metadataFileOf(source, options) : undefined;
    const attributes = options.isPreserving ? await sourceAttributes(source) : {};
    // The upload time of an object is no attribute of its file.
    const isStated = !(source instanceof ObjectSource) || storedAttributes((await source.head()).headers) !== undefined;
    const setsAttributes = options.isOverwriting && isStated && needsAttributes(stats, attributes);
    if (isCached && !setsAttributes && isSettled(to.state)) known.add(...pair);
    if (!setsAttributes && (metadata === undefined || (stored && differingMetadata(metadata, stored).length === 0)))
      return undefined;
    // Another name of the file may belong to an earlier backup.
    if (setsAttributes && stats.nlink > 1) return 'copy';
    return async () => {
      if (metadata !== undefined) await setMetadataFile(path, metadata, attributes);
      if (setsAttributes)
        reportAttributes(await applyAttributes(path, await lstatOf(path), attributes), path, this.context.onLoss);
    };
  }

  async #ofObject(from: MirrorEntry, to: MirrorEntry, target: RemoteLocation): Promise<Update> {
    const { options, context, known } = this;
    // The state of a file covers its attributes, but no listing shows a change of tags or of a lock.
    const pair = [to.name, `attributes ${from.state}`, `${to.state} ${to.modifiedMs}`] as const;
    if (known.has(...pair)) return undefined;
    const source = await this.#open(this.source, from);
    const all = { metadata: {}, isPreserving: true };
    const current = await describeSource(await this.#open(this.target, to), all);
    const own = await metadataFileOf(source, { ...options, writesMetadataFiles: true });
    let wanted = current;
    if (own !== undefined) wanted = { ...current, headers: { ...own.headers, ...options.metadata }, tags: own.tags };
    if (!(source instanceof ObjectSource) && options.isPreserving) {
      const isCurrent = hasAttributes(storedAttributes(current.headers) ?? {}, await sourceAttributes(source));
      const text = isCurrent ? current.headers[ATTRIBUTES_HEADER] : fileAttributes(source.stats);
      wanted = { ...wanted, headers: { ...wanted.headers, ...(text && { [ATTRIBUTES_HEADER]: text }) } };
      if (isCurrent && own === undefined && isSettled(from.state)) known.add(...pair);
    }
    const [fields, lock] = [differingMetadata(wanted, current), missingLock(own?.lock, current.lock)];
    const attempt = (found: VersionDescription): [string, string, string] => [
      to.name,
      JSON.stringify([wanted.headers, wanted.tags]),
      JSON.stringify([found.headers, found.tags]),
    ];
    const differs = fields.length > 0 && !known.has(...attempt(current));
    if (!differs && lock === undefined) return undefined;
    // The headers of a version cannot change.
    const isRewritten = differs && to.versionId === undefined && fields.some((name) => name !== 'tags');
    // A server cannot copy an archived object.
    if (isRewritten && (isFolder(to) || !/^(?:STANDARD|REDUCED|$)/.test(to.storageClass))) return 'copy';
    const version = { ...target, versionId: to.versionId, signal: context.signal };
    return async () => {
      const { updateVersion } = await loadVersionUpdate();
      const { etag, sizeBytes, modifiedMs } = to;
      const item = { source: target, target, etag, sizeBytes, modifiedMs };
      if (isRewritten) await copyItem(item, { ...all, isMove: false, description: wanted }, context, () => {});
      else if (fields.includes('tags')) await updateVersion(version, { tags: wanted.tags });
      await updateVersion(version, { lock }).catch((error: unknown) => {
        if (!isS3Error(error) || ![400, 403, 501].includes(error.status)) throw error;
        context.onLoss(LOCK_PROPERTY, locationName(target), `the server refuses it (${error.message})`);
      });
      if (!differs) return;
      // A server that does not store a header must not get a new version from every run.
      const result = await describeSource(await ObjectSource.current(version, 'HEAD', context), all);
      for (const name of differingMetadata(wanted, result)) {
        known.add(...attempt(result));
        context.onLoss(`${name} header`, locationName(target), 'the server returns another value');
      }
    };
  }
}
