/**
 * `mts format rebuild`: restores the identity (the format.json) of drives that have lost it. Their peers, the other
 * drives of the deployment, show which slots (positions in an erasure set) are free. The layout is the server's drive
 * arguments.
 */
import { existsSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { orUndefined, UsageError, type Confirmed } from '../../../shared/base/index.js';
import {
  drivesByPool,
  slotEvidence,
  vanishedMount,
  type PlanOptions,
  type SlotEvidence,
} from '../../../engine/cluster/index.js';
import { LocalDrive } from '../../../engine/drive/index.js';
import { isBucketName } from '../../../shared/bucket/index.js';
import {
  encodeHealingTracker,
  msToNs,
  newHealingTracker,
  SYSTEM_VOLUME,
  type FormatJson,
} from '../../../shared/format/index.js';
import type { ServerSetup } from '../../../server/main/index.js';
import { ownSetup } from '../format/server-setup.js';
import { withLocations, type InspectedLocation, type SourceAccess } from '../format/sources.js';
import { localAnswer } from '../format/verify-layout.js';
import { checkContents } from './contents.js';
import { folderOf, isMissedHere, nameInLayout } from './layout-names.js';
import { findOwnDrives } from './own-drives.js';
import { peerTables } from './peers.js';
import { planRebuild } from './plan.js';
import { refuseRunningServer } from '../running-server.js';
import { refuseSameDirectory } from './same-directory.js';
import { openSlotError, parseSlot } from './slots.js';
import type { DriveSlot, LostDrive, RebuildPlan, RebuildRequest, RebuiltDrive, SlotCandidate } from './types.js';
import { eachOnce, expandLocations, lookAt, type FormatObservation } from '../format/observation.js';
import { writeIdentities, type WrittenIdentity } from './write-identity.js';

export interface RebuildOptions {
  /** The directories of the drives to rebuild. If empty, this machine's unformatted drives are found in the layout. */
  readonly drives: readonly string[];
  readonly from: readonly string[];
  /** The values of --slot: either none, or one `POOL/SET/DRIVE` (numbered from 1) for each of `drives`. */
  readonly slots: readonly string[];
  /** The server's drive arguments; empty to discover them. */
  readonly layout: readonly string[];
  /** This machine's name in the layout. */
  readonly host?: string | undefined;
  readonly access: Omit<SourceAccess, 'layout'>;
  readonly environment: NodeJS.ProcessEnv;
  /** Prompts the operator to choose among several slots; without it, an ambiguous slot is an error. */
  readonly choose?: ((path: string, candidates: readonly SlotCandidate[]) => Promise<DriveSlot>) | undefined;
}

/** Inspects drives and peers and returns a plan. Writes nothing. Throws a UsageError if anything is uncertain. */
export async function prepareRebuild(options: RebuildOptions): Promise<RebuildPlan> {
  const { slots, from, access } = options;
  const named = expandLocations(options.drives);
  if (from.length === 0)
    throw new UsageError(
      'no peer was specified',
      'use --from to specify a peer of the deployment: a host, ALIAS, user@host:/drive, or the directory of ' +
        'another drive',
    );
  if (slots.length > 0 && slots.length !== named.length)
    throw new UsageError(
      `${named.length} drives but ${slots.length} slots were specified`,
      'specify one --slot per drive, in the same order as the drives',
    );
  await refuseUnusable(named);
  const setup = await ownSetup(options.environment);
  return withLocations(from, { ...access, layout: options.layout }, (seen) => planFrom(seen, named, setup, options));
}

async function planFrom(
  seen: readonly InspectedLocation[],
  named: readonly string[],
  setup: ServerSetup,
  options: RebuildOptions,
): Promise<RebuildPlan> {
  const { slots } = options;
  const layout = layoutOf(options, setup, seen);
  const found =
    named.length > 0 ? undefined : await findOwnDrives({ layout, seen, host: options.host, guards: setup.guards });
  if (found !== undefined) await refuseUnusable(found.paths);
  const paths = found?.paths ?? named;
  const lost = await Promise.all(paths.map(lookAt));
  const own = await realPaths(paths);
  const all = await eachOnce([...seen.flatMap(({ observations }) => observations), ...(found?.formatted ?? [])]);
  // Find the lost drives among the observations, so that they do not count as their own peers. `--from
  // /mnt/drive{1...4}` may include one, and so does a server that reports it as missing.
  const isOwn = await Promise.all(
    all.map(
      async (observation) =>
        own.includes(await realpath(observation.path).catch(() => '')) ||
        isMissedHere(observation, [...own, ...paths], options.host),
    ),
  );
  const peers = all.filter((_, index) => isOwn[index] !== true);
  const tables = peerTables(peers);
  const drives = await Promise.all(
    lost.map(async (observation, index): Promise<LostDrive> => {
      const wanted = slots[index] === undefined ? undefined : parseSlot(slots[index]);
      const hasOwnName = observation.format !== undefined && observation.format.driveId !== '';
      const evidence = hasOwnName ? [] : await Promise.all(tables.map((table) => evidenceOn(observation.path, table)));
      return {
        observation,
        wanted,
        evidence,
        hasData: await hasData(observation.path),
        layoutName:
          found?.names[index] ?? (await nameInLayout(own[index] ?? '', observation.path, layout.flat(), options.host)),
      };
    }),
  );
  const neighbors = [...peers.map(({ path }) => path), ...layout.flat()]
    .map(folderOf)
    .filter((path) => existsSync(path));
  const warnings = await checkMounts(paths, neighbors, setup.guards);
  const plan = await planWith(options.choose, { lost: drives, peers, peerEvidence: await evidenceOf(peers), layout });
  const unchecked = plan.drives.filter((_, index) => lost[index]?.format === undefined);
  warnings.push(...(await checkContents(unchecked, { tables, peers, seen })));
  return { ...plan, warnings: [...plan.warnings, ...warnings] };
}

const realPaths = (paths: readonly string[]): Promise<string[]> =>
  Promise.all(paths.map((path) => realpath(path).catch(() => path)));

async function refuseUnusable(paths: readonly string[]): Promise<void> {
  const real = await realPaths(paths);
  if (new Set(real).size < real.length)
    throw new UsageError(
      'the same directory was specified twice',
      'specify each drive once. --from takes one value: repeat the flag, or use a range with three dots, as in {1...4}',
    );
  await refuseSameDirectory(paths);
  await refuseRunningServer(real);
}

/**
 * The drives of each pool, from the first source that has them: `--layout`, this machine's server settings, the peers.
 * If the operator named no drives to rebuild, the peers take precedence over this machine's settings, because on a new
 * machine those settings may still be the example that the package installed.
 */
function layoutOf(
  { drives, layout }: RebuildOptions,
  setup: ServerSetup,
  seen: readonly InspectedLocation[],
): RebuildRequest['layout'] {
  if (layout.length > 0) return drivesByPool(layout);
  if (drives.length > 0 && setup.drives.length > 0) return drivesByPool(setup.drives);
  const reported = seen.find((each) => each.layout !== undefined)?.layout;
  return reported ?? drivesByPool(seen.find(({ volumes }) => volumes !== undefined)?.volumes ?? setup.drives);
}

/** Prompts until every drive has a slot. */
async function planWith(choose: RebuildOptions['choose'], request: RebuildRequest): Promise<RebuildPlan> {
  const planned = planRebuild(request);
  if (!('candidates' in planned)) return planned;
  if (choose === undefined) throw openSlotError(planned);
  const wanted = await choose(planned.path, planned.candidates);
  return planWith(choose, {
    ...request,
    lost: request.lost.map((drive, index) => (index === planned.index ? { ...drive, wanted } : drive)),
  });
}

/**
 * Writes each drive's healing tracker, which makes a server heal the drive, and then its format.json, each atomically.
 * Returns the paths of the backups of replaced files.
 */
export function applyRebuild(plan: Confirmed<RebuildPlan>, nowMs: number): Promise<WrittenIdentity[]> {
  const drives = plan.drives.map((drive) => ({
    ...drive,
    tracker: drive.hasTracker ? trackerOf(drive, nowMs) : undefined,
  }));
  return writeIdentities(drives, nowMs);
}

function trackerOf({ driveId, pool, set, slot, path }: RebuiltDrive, nowMs: number): Uint8Array {
  const tracker = newHealingTracker({
    driveId,
    poolIndex: pool,
    setIndex: set,
    slot,
    path,
    endpoint: path,
    startedNs: msToNs(nowMs),
  });
  return encodeHealingTracker(tracker);
}

/** Derives a drive's slot from its objects; undefined if they are inconclusive or unreadable. */
async function evidenceOn(path: string, table: FormatJson): Promise<SlotEvidence | undefined> {
  const drive = new LocalDrive(path, { isReadOnly: true });
  try {
    return await orUndefined(slotEvidence(drive, table));
  } finally {
    await drive.close();
  }
}

/** True if the drive has a bucket, or the server's settings. */
async function hasData(path: string): Promise<boolean> {
  const names = await readdir(path).catch((): string[] => []);
  return names.some((name) => isBucketName(name)) || existsSync(join(path, SYSTEM_VOLUME, 'config'));
}

async function evidenceOf(peers: readonly FormatObservation[]): Promise<Map<FormatObservation, SlotEvidence>> {
  const found = new Map<FormatObservation, SlotEvidence>();
  for (const peer of peers) {
    if (peer.format === undefined || peer.format.driveId !== '' || !peer.path.startsWith('/')) continue;
    const evidence = await evidenceOn(peer.path, peer.format);
    if (evidence !== undefined) found.set(peer, evidence);
  }
  return found;
}

/**
 * Throws a UsageError if a lost drive looks like a mount point whose disk is not mounted, by the same check that the
 * server makes before it formats a drive. Returns a warning for each lost drive on the root file system, unless root
 * drives are allowed or there is a formatted neighbor to compare it with.
 * @param neighbors the directories of the deployment's drives that exist on this machine
 */
async function checkMounts(
  lost: readonly string[],
  neighbors: readonly string[],
  guards: PlanOptions,
): Promise<string[]> {
  const responses = await Promise.all(lost.map(localAnswer));
  // The neighbors are needed only to judge a drive on the root file system, so they are not opened otherwise.
  const isCompared = responses.some((response) => response.kind === 'unformatted' && response.isRootDevice);
  const others = await Promise.all([...new Set(isCompared ? neighbors : [])].map(localAnswer));
  return lost.flatMap((path, index) => {
    const response = responses[index];
    if (response?.kind !== 'unformatted') return [];
    const mount = vanishedMount(path, response, [...others, ...responses], guards);
    if (mount !== undefined)
      throw new UsageError(`${mount.problem}; nothing was written`, `mount the drive, or ${mount.override}`);
    const isUncertain =
      response.isRootDevice && !guards.allowRootDrive && !others.some(({ kind }) => kind === 'formatted');
    return isUncertain ? [`${path} is on the root file system. Check that its disk is mounted.`] : [];
  });
}
