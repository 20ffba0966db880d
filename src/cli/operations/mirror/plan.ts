/** Lists both sides of a mirror, collects the facts about each name, and yields its decision. It changes nothing. */
import { realpath } from 'node:fs/promises';
import { join, resolve, Spool, withSlashes } from '../../../shared/platform/index.js';
import { compareKeys, mapInOrder } from '../../../shared/base/index.js';
import { refusalOf } from '../transfer/copy-plan.js';
import { childLocation, isLink, LINK_SUFFIX, locationName, type Location } from '../transfer/location.js';
import { ageOfTarget } from '../transfer/newer-target.js';
import { LOST_AND_FOUND, NoFile, walkSettings } from '../transfer/walk.js';
import { decideWith, type CostlyFacts, type Facts, type Decision } from './decide.js';
import { copyItemFor, isFolder, listFolder, listNames, type ListingFilter, type MirrorEntry } from './listing.js';
import type { LostKeys } from './lost-keys.js';
import { Obstructions, type Obstruction } from './obstructions.js';
import { MirrorFilter, type Mirror, type WatchScope } from './options.js';
import type { ContentComparison } from './same-content.js';
import type { PropertyComparison, Update } from './same-properties.js';
import { kindOf, nameOf, sideBySide, type Pair } from './side-by-side.js';

/** Files that are compared at the same time. */
const COMPARE_PARALLEL = 8;

export interface Step extends Pair {
  readonly name: string;
  readonly decision: Decision;
  readonly facts: Partial<Facts>;
  /** How to give the target the source's attributes and metadata, or an Error that says why it cannot be written. */
  readonly update: Update;
}

/**
 * Proof that both listings have ended. Only `planMirror` creates one and removals require it, so a listing that fails
 * removes nothing.
 */
class CompleteListing {
  /** A private member keeps an object of the same shape from passing for this class. */
  declare private readonly proof: never;

  constructor(
    /** The entries that are to be removed, each directory after its contents. */
    readonly extras: Spool<MirrorEntry>,
    /** The paths of unfinished downloads in the target. */
    readonly temporaries: readonly string[],
  ) {}
}

export type { CompleteListing };

interface Comparison {
  readonly content: Pick<ContentComparison, 'areEqual' | 'isPrefix'>;
  readonly properties?: PropertyComparison;
  readonly lostKeys?: LostKeys | undefined;
}

/** Yields a step for each name in key order, and then the listing. The caller closes `extras`. */
export async function* planMirror(
  mirror: Mirror,
  comparison: Comparison,
  extras: Spool<MirrorEntry>,
  scope?: WatchScope,
): AsyncGenerator<Step | CompleteListing> {
  const { source, target, options } = mirror;
  const filter = new MirrorFilter(mirror);
  await filter.refuseNesting();
  const ofSource = await filter.sourceSettings();
  const ofTarget = await walkSettings(target, { ...options, followsLinks: false });
  const names = scope?.names?.flatMap((name) => (ofSource.keepsLinks === true ? [name, name + LINK_SUFFIX] : [name]));
  const list = (side: Location, own: ListingFilter): AsyncGenerator<MirrorEntry> =>
    names === undefined
      ? listFolder(side, options.signal, { ...own, lostKeys: side === source ? comparison.lostKeys : undefined })
      : listNames(side, names, options.signal, { ...own, onTemporary: undefined });
  const temporaries: string[] = [];
  const pairs = sideBySide(
    list(source, ofSource),
    list(target, { ...ofTarget, skipsDirectory: filter.skipsDirectory, onTemporary: (path) => temporaries.push(path) }),
  );
  // The folders to remove above the current name, innermost first. One that holds an excluded entry stays.
  let folders: MirrorEntry[] = [];
  const leaveFolders = (next: string): void => {
    while (folders[0] !== undefined && !next.startsWith(folders[0].name)) extras.push(folders.shift() as MirrorEntry);
  };
  const tools = { ...comparison, filter, obstructions: new Obstructions(target, options.signal) };
  for await (const step of mapInOrder(pairs, COMPARE_PARALLEL, (pair) => examine(pair, mirror, tools, scope))) {
    const { name, decision, target: to } = step;
    leaveFolders(name);
    if (to !== undefined && decision === 'remove') void (isFolder(to) ? folders.unshift(to) : extras.push(to));
    else if (to !== undefined && step.facts.excludedBy !== 'nothing') folders = [];
    yield step;
  }
  leaveFolders('');
  yield new CompleteListing(extras, temporaries);
}

async function examine(
  listed: Pair,
  { source, target, options }: Mirror,
  tools: Comparison & { filter: MirrorFilter; obstructions: Obstructions },
  scope: WatchScope | undefined,
): Promise<Step> {
  const { content, properties, lostKeys, filter, obstructions } = tools;
  const [name, obstacle] = [nameOf(listed), listed.target?.obstacle];
  // Report an unreadable directory of the target even if nothing is copied into it: it may hold entries to remove.
  const isUnreadable = obstacle !== undefined && !(obstacle instanceof NoFile) && listed.target?.name === name;
  const hidesExtras = options.isRemoving && isUnreadable && isFolder(listed.source);
  const pair = hidesExtras ? { ...listed, source: undefined } : listed;
  const { source: from, target: to } = pair;
  let update: Update = from && nameError(source, target, from);
  const isReserved = from === undefined && target.kind === 'local' && name === LOST_AND_FOUND;
  const overwrite = options.transfer.keepsNewer === true ? 'older' : options.isOverwriting ? 'yes' : 'no';
  const facts = {
    source: kindOf(from, name),
    target: kindOf(to, name),
    excludedBy: filter.excludedBy(pair),
    isImplied: from?.isImplied === true || isBucket(target, name) || isReserved,
    isValidName: update === undefined,
    origin: (from && to && scope?.originOf(from, to)) ?? 'other',
    overwrite: options.isKeepingExisting === true ? 'never' : overwrite,
    remove: options.isRemoving,
    keepsBackups: options.backupDir !== undefined,
    watchesFiles: scope !== undefined && source.kind === 'local',
  } as const;
  const findObstruction = obstructions.next(pair, facts.excludedBy === 'nothing');
  let obstruction: Promise<Obstruction | undefined> | undefined;
  const find = async (fact: keyof CostlyFacts): Promise<boolean> => {
    if (from === undefined) return false;
    if (fact === 'isTargetNewer') {
      const age = await ageOfTarget(copyItemFor({ source, target }, from), options.signal).catch((error: unknown) => {
        update = error as Error;
      });
      return age === 'newer';
    }
    if (fact === 'isOccupied') {
      const occupant = await obstructions.occupantOf(name);
      return occupant !== undefined && (occupant.isSymbolicLink() || isLink(childLocation(target, name)));
    }
    if (to === undefined) {
      const found = await (obstruction ??= findObstruction());
      if (fact === 'isObstructed') update = found?.reason;
      return fact === 'isObstructed' ? found !== undefined : found?.isExtra === true;
    }
    if (fact === 'hasSameContent') return content.areEqual(from, to);
    if (fact === 'isFragment') return content.isPrefix(from, to);
    // In the target, only a folder object (the empty object `dir/`) has properties to compare. A local directory gets
    // its attributes at the end of the run.
    const isDirectory = isFolder(from) && (to.etag === '' || isBucket(source, name));
    if (fact === 'isWritable') update = (to.obstacle ?? to.isLink) ? await overwriteError(target, to) : undefined;
    else update = isDirectory ? undefined : await properties?.updateFor(from, to);
    return update === undefined;
  };
  const decision = await decideWith(facts, find);
  const step = { source: from, target: to, name, facts, decision, update };
  const loss = decision === 'replace' || decision === 'conflict' ? await lostKeys?.check(name) : undefined;
  return loss instanceof Error ? { ...step, decision: 'refused', update: loss } : step;
}

/** Estimates the copies after the name `last` without reading any content. */
export async function* estimateCopies(mirror: Mirror, last: string): AsyncGenerator<MirrorEntry> {
  const content: Comparison['content'] = {
    areEqual: (from, to) => Promise.resolve(from.sizeBytes === to.sizeBytes),
    isPrefix: () => Promise.resolve(false),
  };
  const options = { ...mirror.options, isRemoving: false, transfer: { ...mirror.options.transfer, keepsNewer: false } };
  for await (const step of planMirror({ ...mirror, options }, { content }, new Spool()))
    if ('decision' in step && ['create', 'replace'].includes(step.decision) && compareKeys(step.name, last) > 0)
      yield step.source as MirrorEntry;
}

const isBucket = (folder: Location, name: string): boolean =>
  folder.kind === 'remote' && folder.bucket === '' && name.indexOf('/') === name.length - 1;

/** Returns why an obstacle or a link in a local target cannot be overwritten. */
async function overwriteError(target: Location, { name, obstacle }: MirrorEntry): Promise<Error | undefined> {
  if (obstacle instanceof NoFile) return new Error(`${obstacle.message} Nothing is written to that path.`);
  if (obstacle !== undefined) return obstacle;
  const [root, end] = await Promise.all([realpath(target.text), realpath(join(target.text, name))]);
  if (withSlashes(end).startsWith(join(root, '/'))) return undefined;
  return new Error(
    `\`${resolve(target.text, name)}\` is a symbolic link to \`${end}\`, outside the target directory. Nothing ` +
      'is written to that path.',
  );
}

/** Returns why the target cannot have an entry of this name. */
function nameError(source: Location, target: Location, { name, sizeBytes }: MirrorEntry): Error | undefined {
  if (target.kind === 'local') return refusalOf(name, sizeBytes);
  if (target.bucket !== '' || name.includes('/')) return undefined;
  return new Error(
    `\`${locationName(childLocation(source, name))}\` is not in a directory that can be mirrored as a bucket.`,
  );
}
