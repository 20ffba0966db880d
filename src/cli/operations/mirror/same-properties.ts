/**
 * Compares the attributes and metadata of two entries with equal content, and updates them without a transfer.
 *
 * An object's protection is its encryption, retention and legal hold. A metadata file holds the headers and tags of a
 * downloaded object (`--metadata-files`). `known` caches the results of earlier runs.
 */
import { isErrno } from '../../../shared/base/index.js';
import {
  activeLock,
  compareFieldsOf,
  describeHead,
  differingFields,
  isDescriptive,
  isS3Error,
  isStandard,
  loadVersionUpdate,
  missingLock,
  type VersionDescription,
} from '../../../shared/client/index.js';
import { LOCK_PROPERTY, locksOf, storeTags } from '../transfer/accepted-properties.js';
import { copyItem } from '../transfer/copy-item.js';
import { Repeatable, Unprotected } from '../transfer/errors.js';
import {
  applyAttributes,
  ATTRIBUTES_HEADER,
  fileAttributes,
  hasAttributes,
  needsAttributes,
  storedAttributes,
  TIME_HEADER,
} from '../transfer/file-attributes.js';
import { chosen } from '../transfer/kept-encryption.js';
import { childLocation, isLink, locationName, pathOf } from '../transfer/location.js';
import type { Location, RemoteLocation } from '../transfer/location.js';
import { describeSource, type LocalEntry } from '../transfer/metadata.js';
import { readMetadataFile, setMetadataFile } from '../transfer/metadata-files.js';
import { ageOfTarget } from '../transfer/newer-target.js';
import { lstatOf, stat } from '../transfer/quick-files.js';
import { reportAttributes } from '../transfer/sink/local-file.js';
import { isSettled } from '../transfer/source/file-source.js';
import { ObjectSource } from '../transfer/source/object-source.js';
import { metadataFileOf, sourceAttributes } from '../transfer/to-file.js';
import { checkLockVisible } from '../transfer/to-object.js';
import type { KnownPairs } from './known-pairs.js';
import { copyItemFor, isFolder, openObject, type MirrorEntry } from './listing.js';
import type { Mirror } from './options.js';

/**
 * How to make the target equal: a function that changes it, or a new copy. An Error if impossible; undefined if equal.
 */
export type Update = (() => Promise<void>) | 'copy' | Error | undefined;

const PRESERVING = { metadata: {}, isPreserving: true };

export const describeFully = (object: ObjectSource): Promise<VersionDescription> => describeSource(object, PRESERVING);

/** The names of the headers in which two descriptions differ, and `tags`. */
export const differingMetadata = (a: VersionDescription, b: VersionDescription): string[] =>
  differingFields(compareFieldsOf(a), compareFieldsOf(b)).filter((name) => name === 'tags' || isDescriptive(name));

/**
 * Returns the protection that `original` has and `copy` lacks. If `original` has none, no request is sent for `copy`.
 */
export async function missingProtection(
  original: ObjectSource,
  copy: ObjectSource,
): Promise<'encryption' | typeof LOCK_PROPERTY | undefined> {
  const protectionOf = async (object: ObjectSource): Promise<[isEncrypted: boolean, VersionDescription['lock']]> => {
    const head = await object.head();
    const isEncrypted = Object.keys(head.headers).some((name) => name.startsWith('x-amz-server-side-encryption'));
    return [isEncrypted, activeLock(describeHead(head, '').lock)];
  };
  const [hasEncryption, lock] = await protectionOf(original);
  const { encryption } = describeHead(await original.head(), '');
  const isEncrypted = hasEncryption && chosen(original.location.s3, encryption) === encryption;
  if (!isEncrypted && lock === undefined) return undefined;
  const [staysEncrypted, kept] = await protectionOf(copy);
  return isEncrypted && !staysEncrypted ? 'encryption' : missingLock(lock, kept) && LOCK_PROPERTY;
}

export class PropertyComparison {
  constructor(
    private readonly mirror: Mirror,
    private readonly known: KnownPairs,
  ) {}

  async updateFor(from: MirrorEntry, to: MirrorEntry): Promise<Update> {
    const { source, options } = this.mirror;
    const { isPreserving, writesMetadataFiles = false } = options.transfer;
    const target = childLocation(this.mirror.target, to.name);
    const isWanted = options.isOverwriting
      ? isPreserving || writesMetadataFiles
      : writesMetadataFiles && target.kind === 'local';
    const isProtected = isPreserving && source.kind === 'remote' && !isFolder(from);
    // The target is a symbolic link. Leave it alone, because setting attributes would change the file that it leads to.
    if (to.isLink === true) return undefined;
    try {
      if (target.kind === 'local') return isWanted ? await this.#ofFile(from, to, pathOf(target)) : undefined;
      if (!isWanted && !isProtected) return undefined;
      const original = await this.#open(source, from);
      const copy = (await this.#open(this.mirror.target, to)) as ObjectSource;
      const repair = isProtected ? await this.#ofProtection(from, to, original as ObjectSource, copy) : undefined;
      return repair ?? (isWanted ? await this.#ofObject(from, to, target, original, copy) : undefined);
    } catch (error) {
      // The next run sees an entry that has changed since it was listed.
      if (error instanceof Repeatable || isS3Error(error, 'NoSuchKey') || isErrno(error, 'ENOENT')) return undefined;
      if (!(error instanceof Error)) throw error;
      if (!isS3Error(error) || error.status !== 403) return error;
      this.mirror.context.onLoss(
        'changes of attributes and metadata',
        locationName(target),
        'comparing them requires s3:GetObject and s3:GetObjectTagging',
      );
      return undefined;
    }
  }

  async #open(folder: Location, entry: MirrorEntry): Promise<ObjectSource | LocalEntry> {
    if (folder.kind === 'remote') return openObject(folder, entry, this.mirror.context);
    const location = childLocation(folder, entry.name);
    return { name: pathOf(location), stats: await (isLink(location) ? lstatOf : stat)(pathOf(location)) };
  }

  /**
   * Checks that the copy has the lock and the encryption of its source. If an earlier run has left one out, the copy
   * counts as different even without --overwrite.
   */
  async #ofProtection(from: MirrorEntry, to: MirrorEntry, original: ObjectSource, copy: ObjectSource): Promise<Update> {
    const { target, options } = this.mirror;
    // A rollback, which restores a bucket's earlier versions in place, does not copy locks. So only missing encryption
    // counts.
    if (options.isRollback) return (await missingProtection(original, copy)) === 'encryption' ? 'copy' : undefined;
    const name = locationName(childLocation(target, to.name));
    const pair = [to.name, `protection ${from.state} ${from.modifiedMs}`, `${to.state} ${to.modifiedMs}`] as const;
    const hidden = await checkLockVisible(original, name, this.mirror.context);
    // The cache is not used if the source can have locks, because adding a lock changes nothing that a listing shows.
    if (hidden !== undefined || ((await locksOf(original)) !== 'visible' && this.known.has(...pair))) return hidden;
    const missing = await missingProtection(original, copy);
    if (missing === undefined) return void this.known.add(...pair);
    // Only a new copy can be encrypted, and a version cannot be replaced.
    if (missing === 'encryption' && to.versionId !== undefined)
      return new Unprotected(name, missing, `version ${to.versionId} must be removed and copied again`);
    const reason = 'an earlier run has left it out';
    if (!options.isOverwriting) return new Unprotected(name, missing, reason, 'Add --overwrite.');
    if (options.transfer.keepsNewer && (await ageOfTarget(copyItemFor(this.mirror, from), options.signal)) === 'newer')
      return new Unprotected(name, missing, reason, 'The copy is newer, so --update keeps it. Remove the copy.');
    return missing === 'encryption' ? 'copy' : undefined;
  }

  async #ofFile(from: MirrorEntry, to: MirrorEntry, path: string): Promise<Update> {
    const { known } = this;
    const { isOverwriting, transfer: options } = this.mirror.options;
    const isCached = this.mirror.source.kind === 'remote' && options.writesMetadataFiles !== true;
    const pair = [to.name, `attributes ${from.state} ${from.modifiedMs}`, to.state] as const;
    if (isCached && known.has(...pair)) return undefined;
    const [source, stats] = [await this.#open(this.mirror.source, from), await lstatOf(path)];
    // An invalid metadata file is written again.
    const stored = await readMetadataFile(path).catch(() => undefined);
    if (stored !== undefined && !isOverwriting) return undefined;
    const metadata = stats.isFile() ? await metadataFileOf(source, options) : undefined;
    const attributes = options.isPreserving ? await sourceAttributes(source) : {};
    // An object without stored file attributes offers only its upload time, which is no reason to change an existing
    // file.
    const isStated = !(source instanceof ObjectSource) || storedAttributes((await source.head()).headers) !== undefined;
    const setsAttributes = isOverwriting && isStated && needsAttributes(stats, attributes);
    if (isCached && !setsAttributes && isSettled(to.state)) known.add(...pair);
    if (!setsAttributes && (metadata === undefined || (stored && differingMetadata(metadata, stored).length === 0)))
      return undefined;
    // Copy instead of changing a file with other hard links, one of which may belong to an earlier backup.
    if (setsAttributes && stats.nlink > 1) return 'copy';
    return async () => {
      if (metadata !== undefined) await setMetadataFile(path, metadata, attributes);
      if (setsAttributes)
        reportAttributes(
          await applyAttributes(path, await lstatOf(path), attributes),
          path,
          this.mirror.context.onLoss,
        );
    };
  }

  async #ofObject(
    from: MirrorEntry,
    to: MirrorEntry,
    target: RemoteLocation,
    source: ObjectSource | LocalEntry,
    copy: ObjectSource,
  ): Promise<Update> {
    const { known, mirror } = this;
    const [context, options] = [mirror.context, mirror.options.transfer];
    // Skip a pair that an earlier run found equal. Only a local file without a metadata file is cached, by its state,
    // which changes with its attributes. Tags and locks are compared every time, because no listing shows their
    // changes.
    const pair = [to.name, `attributes ${from.state}`, `${to.state} ${to.modifiedMs}`] as const;
    if (known.has(...pair)) return undefined;
    const current = await describeFully(copy);
    const own = await metadataFileOf(source, { ...options, writesMetadataFiles: true });
    let wanted = current;
    // The time header that --update has stored does not count as a difference.
    const time = options.keepsNewer && current.headers[TIME_HEADER] && { [TIME_HEADER]: current.headers[TIME_HEADER] };
    if (own !== undefined)
      wanted = { ...current, headers: { ...time, ...own.headers, ...options.metadata }, tags: own.tags };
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
      const description = { ...wanted, tags: current.tags };
      if (isRewritten) await copyItem(item, { ...PRESERVING, isMove: false, description }, context, () => {});
      if (fields.includes('tags'))
        await (isStandard(target.s3)
          ? updateVersion(version, { tags: wanted.tags })
          : storeTags(version, wanted.tags, context.signal));
      await updateVersion(version, { lock }).catch((error: unknown) => {
        if (!isS3Error(error) || ![400, 403, 501].includes(error.status)) throw error;
        throw new Unprotected(locationName(target), LOCK_PROPERTY, `the server refuses it (${error.message})`);
      });
      if (!differs) return;
      // Remember the headers that the server did not store, or every run would write a new version to add them.
      const result = await describeFully(await ObjectSource.current(version, 'HEAD', context));
      for (const name of differingMetadata(wanted, result)) {
        known.add(...attempt(result));
        context.onLoss(
          name === 'tags' ? name : `${name} header`,
          locationName(target),
          'the server returns another value',
        );
      }
    };
  }
}
