/** Restores the identity of lost drives: inspects, plans and writes. */
import { realpath } from 'node:fs/promises';
import { orUndefined, UsageError } from '../../../shared/base/index.js';
import { slotEvidence, type SlotEvidence } from '../../../engine/cluster/index.js';
import { LocalDrive } from '../../../engine/drive/index.js';
import { encodeHealingTracker, msToNs, newHealingTracker, type FormatJson } from '../../../shared/format/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import { ownVolumes, inspectLocations, type SourceAccess } from '../format/sources.js';
import { peerTables } from './peers.js';
import { planRebuild } from './plan.js';
import { openSlotError, parseSlot } from './slots.js';
import type { DriveSlot, LostDrive, RebuildPlan, RebuildRequest, RebuiltDrive, SlotCandidate } from './types.js';
import { eachOnce, expandLocations, lookAt, type FormatObservation } from '../format/observation.js';
import { refuseRunningServer, writeIdentities, type WrittenIdentity } from './write-identity.js';

export interface RebuildOptions {
  readonly drives: readonly string[];
  readonly from: readonly string[];
  /** One for each drive, `POOL/SET/DRIVE` from 1, or none. */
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
  const paths = expandLocations(options.drives);
  if (from.length === 0)
    throw new UsageError(
      'no peer was specified',
      'use --from to specify a peer of the deployment: a host, ALIAS, user@host:/drive, or the directory of ' +
        'another drive',
    );
  if (slots.length > 0 && slots.length !== paths.length)
    throw new UsageError(
      `${paths.length} drives but ${slots.length} slots were specified`,
      'specify one --slot per drive, in the same order as the drives',
    );
  const lost = await Promise.all(paths.map(lookAt));
  const own = await Promise.all(paths.map((path) => realpath(path).catch(() => path)));
  if (new Set(own).size < own.length)
    throw new UsageError(
      'the same directory was specified twice',
      'specify each drive once. --from takes one value: repeat the flag, or use a range with three dots, as in {1...4}',
    );
  for (const path of own) await refuseRunningServer(path);
  const typed = options.layout.length > 0 ? options.layout : await ownVolumes(options.environment);
  const seen = await inspectLocations(from, { ...access, layout: options.layout });
  const all = eachOnce(seen.flatMap(({ observations }) => observations));
  // `--from /mnt/drive{1...4}` may include the lost drive itself, as does a server that reports it missing.
  const isOwn = await Promise.all(
    all.map(
      async (observation) =>
        own.includes(await realpath(observation.path).catch(() => '')) ||
        isMissedHere(observation, [...own, ...paths], options.host),
    ),
  );
  const peers = all.filter((_, index) => isOwn[index] !== true);
  const reported = typed.length > 0 ? undefined : seen.find(({ layout }) => layout !== undefined)?.layout;
  const layout =
    reported ??
    layoutPools(typed.length > 0 ? typed : (seen.find(({ volumes }) => volumes !== undefined)?.volumes ?? []));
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
        layoutName: await nameInLayout(own[index] ?? '', observation.path, layout.flat(), options.host),
      };
    }),
  );
  return planWith(options.choose, { lost: drives, peers, peerEvidence: await evidenceOf(peers), layout });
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

/** Writes each drive's healing tracker and then its identity, each atomically. Returns the backup paths. */
export function applyRebuild(plan: RebuildPlan, nowMs: number): Promise<WrittenIdentity[]> {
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

async function evidenceOf(peers: readonly FormatObservation[]): Promise<Map<FormatObservation, SlotEvidence>> {
  const found = new Map<FormatObservation, SlotEvidence>();
  for (const peer of peers) {
    if (peer.format === undefined || peer.format.driveId !== '' || !peer.path.startsWith('/')) continue;
    const evidence = await evidenceOn(peer.path, peer.format);
    if (evidence !== undefined) found.set(peer, evidence);
  }
  return found;
}

/** Parses arguments as the server does: with ranges each is a pool, otherwise they form one pool. */
export function layoutPools(args: readonly string[]): string[][] {
  const words = args.flatMap((argument) => argument.split(/\s+/)).filter((word) => word !== '');
  if (words.length === 0) return [];
  return words.some((word) => word.includes('...')) ? words.map((word) => expandLocations([word])) : [words];
}

/** True if a server reports no identity for a URL that refers to one of these local directories. */
async function isMissedHere(
  { path, failure }: FormatObservation,
  folders: readonly string[],
  host: string | undefined,
): Promise<boolean> {
  if (failure === undefined || !URL.canParse(path) || !folders.map(trimmed).includes(folderOf(path))) return false;
  return host === undefined ? isOnThisMachine(path) : hostOf(path) === host.toLowerCase();
}

/** Finds the drive's name in the layout by path and, if several hosts have that path, by this machine's host. */
async function nameInLayout(
  real: string,
  typed: string,
  names: readonly string[],
  host: string | undefined,
): Promise<string | undefined> {
  const same = names.filter((name) => [real, trimmed(typed)].includes(folderOf(name)));
  if (host !== undefined) return only(same.filter((name) => hostOf(name) === host.toLowerCase()));
  if (same.length < 2) return same[0];
  const isOwn = await Promise.all(same.map(isOnThisMachine));
  return only(same.filter((_, index) => isOwn[index]));
}

function trimmed(path: string): string {
  return path.replace(/(.)\/+$/, '$1');
}

/** `name`: URL or path. */
function folderOf(name: string): string {
  return trimmed(URL.canParse(name) ? decodeURIComponent(new URL(name).pathname) : name);
}

function hostOf(name: string): string {
  return URL.canParse(name) ? new URL(name).hostname.replace(/^\[|\]$/g, '') : '';
}

async function isOnThisMachine(url: string): Promise<boolean> {
  const addresses = await systemHosts.addressesOf(hostOf(url)).catch((): string[] => []);
  return addresses.some((address) => systemHosts.isOwnAddress(address));
}

function only(names: readonly string[]): string | undefined {
  return names.length === 1 ? names[0] : undefined;
}
