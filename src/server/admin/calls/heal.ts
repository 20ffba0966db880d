/** `heal/...`: start, poll, stop; and `background-heal/status`. */
import { defineSchema, type SchemaOutput } from '../../../shared/encoding/index.js';
import type { HealDriveState, HealTarget } from '../../../engine/store/index.js';
import { clientOf } from '../../../shared/net/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { AdminError, invalidArgument } from '../errors.js';
import type { HealSequences, NumberedItem, SequenceOptions, SequenceStart, SequenceStatus } from '../heal-sequences.js';
import type { HealQuery, NodeReport } from '../node-report.js';
import { parseMembers, validMembers } from '../sealed.js';
import { startHeal } from '../start-heal.js';
import { wireDrive, wireTime } from '../drive-json.js';
import { parities } from './info.js';

const SETTINGS_SIZE_MAX = 64 * 1024;

export async function heal(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { query } = request;
  const token = query.get('clientToken') ?? '';
  const isForcedStart = query.has('forceStart');
  const isForcedStop = query.has('forceStop');
  if ((isForcedStart && isForcedStop) || (token !== '' && (isForcedStart || isForcedStop))) {
    throw invalidArgument('clientToken, forceStart and forceStop cannot be combined.');
  }
  const target = parsePath(request.rest);
  const sequences = sequencesOf(context);
  // A request with a token only polls the status of a heal, so it gets no entry in the event history.
  if (token !== '') request.note('unrecorded');
  if (token !== '')
    return {
      json: wireStatus(await here(() => sequences.poll(target, token), context, { kind: 'poll', target, token })),
    };
  if (isForcedStop) request.note({ action: 'stop' });
  if (isForcedStop)
    return {
      json: wireStart(await here(() => sequences.stop(target), context, { kind: 'stop', target, token: '' }), request),
    };
  const settings = parseSettings(await request.body(SETTINGS_SIZE_MAX));
  if (settings.updateParity)
    throw invalidArgument('A heal does not support updateParity. Use `mts admin heal --upgrade-parity` instead.');
  if (settings.dryRun) request.note('unrecorded');
  const { pool, set } = settings;
  const narrowed = {
    ...target,
    ...(pool !== undefined && { poolIndex: pool }),
    ...(set !== undefined && { setIndex: set }),
  };
  return {
    json: wireStart(
      await startHeal({ ...context, sequences }, narrowed, optionsOf(settings), settings, isForcedStart),
      request,
    ),
  };
}

/**
 * Runs `ask` on this node. If that throws an AdminError, for example because the heal runs on another node, sends
 * `question` to the other nodes. So a client can poll or stop a heal through any node.
 */
async function here<T>(ask: () => Promise<T> | T, context: AdminContext, question: HealQuery): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    const answer = await context.nodes.queryHeal(question);
    if (answer === undefined || answer === null) throw error;
    return answer as T;
  }
}

function parsePath(rest: string): HealTarget {
  const slash = rest.indexOf('/');
  const bucket = slash < 0 ? rest : rest.slice(0, slash);
  const prefix = slash < 0 ? '' : rest.slice(slash + 1);
  return { ...(bucket !== '' && { bucket }), ...(prefix !== '' && { prefix }) };
}

type Settings = Omit<SchemaOutput<typeof settingsSchema>, 'pool' | 'set'> & { pool?: number; set?: number };

/**
 * Refuses unknown fields and values of the wrong type. If a misspelt `dryRun` were ignored, a heal that was meant as a
 * test could remove data.
 */
const settingsSchema = defineSchema((v) => {
  const flag = v.nullish(v.boolean(), false);
  const index = v.nullish(v.pipe(v.number(), v.integer()), -1);
  return v.fields(
    {
      recursive: flag,
      dryRun: flag,
      remove: flag,
      recreate: flag,
      /** 1 normal, 2 deep; in mts a deep scan also verifies parity. */
      scanMode: index,
      updateParity: flag,
      nolock: flag,
      pool: index,
      set: index,
    },
    { ignoreCase: true },
  );
});

function parseSettings(bytes: Uint8Array): Settings {
  const { pool, set, ...given } = validMembers(settingsSchema, bytes.length === 0 ? {} : parseMembers(bytes));
  return {
    ...given,
    scanMode: given.scanMode === 2 ? 2 : 1,
    ...(pool >= 0 && { pool }),
    ...(set >= 0 && { set }),
  };
}

function optionsOf({ recursive, dryRun, remove, scanMode }: Settings): SequenceOptions {
  return { recursive, isDryRun: dryRun, scan: scanMode === 2 ? 'parity' : 'normal', remove };
}

function wireStart({ token, startedMs }: SequenceStart, request: AdminRequest): object {
  return {
    clientToken: token,
    clientAddress: clientOf(request.message).address,
    startTime: wireTime(startedMs),
  };
}

function wireStatus(status: SequenceStatus): object {
  return {
    Summary: status.state,
    StartTime: wireTime(status.startedMs),
    Settings: status.settings,
    Items: status.items.length === 0 ? null : status.items.map(wireItem),
    ...(status.detail !== '' && { Detail: status.detail }),
    mts: { resultsSent: status.resultsSent },
  };
}

const TYPES = { metadata: 'bucket-metadata', bucket: 'bucket', object: 'object' } as const;
/** Maps to MinIO's drive states. MinIO reports a drive whose version differs from the quorum's as "missing". */
const STATES: Readonly<Record<HealDriveState, string>> = {
  ok: 'ok',
  offline: 'offline',
  missing: 'missing',
  corrupt: 'corrupt',
  outdated: 'missing',
  unknown: 'unknown',
};

function wireItem({ id, item }: NumberedItem): object {
  const side = (when: 'before' | 'after'): object => ({
    drives: item.drives.map((drive) => ({ uuid: drive.driveId, endpoint: drive.endpoint, state: STATES[drive[when]] })),
  });
  const isBucket = item.type === 'bucket';
  return {
    resultId: id,
    type: TYPES[item.type],
    bucket: item.bucket,
    object: item.object,
    versionId: item.versionId,
    detail: item.reason,
    ...(item.parityShards > 0 && { parityBlocks: item.parityShards }),
    ...(item.dataShards > 0 && { dataBlocks: item.dataShards }),
    diskCount: isBucket ? 0 : item.drives.length,
    setCount: isBucket ? -1 : 0,
    before: side('before'),
    after: side('after'),
    objectSize: item.size,
    mts: {
      outcome: item.outcome,
      isDeleteMarker: item.isDeleteMarker,
      ...(item.isLost === true && item.isAccepted !== true && { isLost: true }),
      ...(item.isRemains === true && item.outcome === 'dangling' && { isRemains: true }),
    },
  };
}

function sequencesOf({ sequences }: AdminContext): HealSequences {
  if (sequences === undefined)
    throw new AdminError('XMinioAdminVersionMismatch', 'Healing is not supported on a single-drive deployment.');
  return sequences;
}

export async function backgroundHealStatus(context: AdminContext): Promise<AdminResponse> {
  sequencesOf(context);
  const reports = await context.nodes.reports();
  const offline = reports.filter(({ state }) => state !== 'online').map(({ endpoint }) => endpoint);
  const scanner = reports.map((report) => report.scanner).find((one) => one?.isLeader === true);
  const { standardSCParity, rrSCParity } = parities(context);
  const healing = reports.flatMap(({ drives }) => drives.flatMap((drive) => (drive.isHealing ? [drive.endpoint] : [])));
  return {
    json: {
      offline_nodes: offline.length === 0 ? null : offline,
      ScannedItemsCount: scanner?.checked ?? 0,
      HealDisks: healing.length === 0 ? null : healing,
      sets: context.deployment.pools.flatMap((pool) =>
        pool.sets.map((set) => wireSet(set.poolIndex, set.setIndex, reports)),
      ),
      mrf: Object.fromEntries(
        reports.map(({ endpoint, background }) => [
          endpoint,
          { bytes_healed: background?.bytesHealed ?? 0, items_healed: background?.itemsHealed ?? 0 },
        ]),
      ),
      sc_parity: { STANDARD: standardSCParity, REDUCED_REDUNDANCY: rrSCParity },
    },
  };
}

function wireSet(poolIndex: number, setIndex: number, reports: readonly NodeReport[]): object {
  const heals = reports.flatMap((report) => report.heals);
  const drives = reports
    .flatMap((report) => report.drives)
    .filter((drive) => drive.poolIndex === poolIndex && drive.setIndex === setIndex);
  return {
    id: `${poolIndex}-${setIndex}`,
    pool_index: poolIndex,
    set_index: setIndex,
    heal_status: drives.some(({ isHealing }) => isHealing) ? 'Healing' : '',
    disks: drives
      .toSorted((a, b) => a.slot - b.slot)
      .map((drive) =>
        wireDrive(drive, { withMetrics: false, heal: heals.find(({ driveId }) => driveId === drive.id) }),
      ),
  };
}
