/** `admin info`, as mc shows it. */
import { plural } from '../../../shared/base/index.js';
import type { EventTargetStatus, ServerInfo, WireServer } from '../../../shared/client/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import type { Palette } from '../output/terminal.js';

interface InfoOptions {
  /** Shows only the servers that are not online or have a drive that is not ok, and omits the pools and the usage. */
  readonly onlyOffline: boolean;
  readonly paint: Palette;
}

/** Servers, pools, usage, and mc's summary of online and offline drives. */
export async function infoText(info: ServerInfo, { onlyOffline, paint }: InfoOptions): Promise<string> {
  const servers = (info.servers ?? []).toSorted((a, b) => (a.endpoint < b.endpoint ? -1 : 1));
  const shown = onlyOffline ? servers.filter(hasTrouble) : servers;
  const blocks = shown.map((server) => serverBlock(server, paint));
  const table = onlyOffline ? undefined : await poolTable(info);
  const usage = onlyOffline ? undefined : usageLine(info, paint);
  return [
    ...blocks,
    ...kmsLines(info, paint),
    ...recordLines(info, paint),
    ...eventLines(info, paint),
    table,
    usage === undefined ? drivesLine(info, paint) : `${usage}\n${drivesLine(info, paint)}`,
  ]
    .filter((part) => part !== undefined)
    .join('\n\n');
}

/** One line for each KMS server that is not online. */
function kmsLines({ services }: ServerInfo, paint: Palette): string[] {
  return (services?.kmsStatus ?? [])
    .filter(({ status }) => status !== 'online')
    .map(({ endpoint = '', mts }) => `${paint.bad('✖')} KMS ${endpoint}: ${mts?.reason ?? 'offline'}`);
}

function recordLines({ services }: ServerInfo, paint: Palette): string[] {
  return [...(services?.logger ?? []), ...(services?.audit ?? [])].flatMap((target) =>
    Object.entries(target).flatMap(([name, status]) => targetLines(`Log target ${name}`, 'record', status, paint)),
  );
}

function eventLines({ services }: ServerInfo, paint: Palette): string[] {
  return (services?.notifications ?? []).flatMap((kinds) =>
    Object.entries(kinds).flatMap(([kind, targets]) =>
      targets.flatMap((target) =>
        Object.entries(target).flatMap(([id, status]) =>
          targetLines(`Notification target ${id}:${kind}`, 'event', status, paint),
        ),
      ),
    ),
  );
}

/** Returns no lines for a healthy target. */
function targetLines(title: string, noun: string, { status, mts }: EventTargetStatus, paint: Palette): string[] {
  const { deadLetters = 0, dropped = 0 } = mts ?? {};
  const waiting = mts === undefined ? '' : ` (${plural(mts.waiting, noun)} queued)`;
  return [
    ...(status === 'online' ? [] : [`${waiting}: ${mts?.reason ?? 'offline'}`]),
    ...(deadLetters > 0 ? [`: ${plural(deadLetters, `rejected ${noun}`)}; see \`mts event dead-letter list\``] : []),
    ...(dropped > 0 ? [`: ${plural(dropped, noun)} dropped because the queue or the dead-letter store was full`] : []),
  ].map((problem) => `${paint.bad('✖')} ${title}${problem}`);
}

function hasTrouble({ state, drives = [] }: WireServer): boolean {
  return state !== 'online' || drives.some((drive) => drive.state !== 'ok');
}

function serverBlock(server: WireServer, paint: Palette): string {
  const dot =
    server.state === 'online' ? paint.good('●') : server.state === 'initializing' ? paint.size('●') : paint.bad('●');
  const title = `${dot}  ${paint.strong(server.endpoint)}`;
  if (server.state === 'offline')
    return [
      title,
      `   Uptime: ${paint.bad('offline')}`,
      ...(server.mts?.reason === undefined ? [] : [`   Reason: ${server.mts.reason}`]),
      ...offlineDrives(server, paint),
    ].join('\n');
  const drives = server.drives ?? [];
  const ok = drives.filter(({ state }) => state === 'ok').length;
  const links = Object.values(server.network ?? {});
  const linked = links.filter((state) => state === 'online').length;
  const healing = drives.filter((drive) => drive.healing === true).length;
  const pools = server.poolNumbers ?? (server.poolNumber === undefined ? [] : [server.poolNumber]);
  const count = (good: number, all: number): string => (good === all ? paint.good : paint.bad)(`${good}/${all} OK`);
  return [
    title,
    `   Uptime: ${server.state === 'initializing' ? 'initializing' : formatRoughDuration((server.uptime ?? 0) * 1000)}`,
    `   Version: ${server.version ?? ''}`,
    ...(links.length === 0 ? [] : [`   Network: ${count(linked, links.length)}`]),
    ...(drives.length === 0
      ? []
      : [`   Drives: ${count(ok, drives.length)}${healing === 0 ? '' : `, ${healing} healing`}`]),
    ...(pools.length === 0 ? [] : [`   Pool: ${pools.join(', ')}`]),
    ...offlineDrives(server, paint),
  ].join('\n');
}

function offlineDrives({ drives = [] }: WireServer, paint: Palette): string[] {
  return drives
    .filter(({ state }) => state !== 'ok')
    .map(({ endpoint, state, mts }) => `   ${paint.bad('✖')} ${endpoint}: ${mts?.remark ?? state}`);
}

async function poolTable(info: ServerInfo): Promise<string | undefined> {
  const pools = Object.entries(info.pools ?? {});
  if (pools.length === 0) return undefined;
  const rows = pools.map(([index, sets]) => {
    const all = Object.values(sets);
    const sum = (of: (set: (typeof all)[number]) => number | undefined): number =>
      all.reduce((total, set) => total + (of(set) ?? 0), 0);
    const raw = sum(({ rawCapacity }) => rawCapacity);
    const stripe = info.backend?.totalDrivesPerSet?.[Number(index)] ?? 0;
    const parity = info.mts?.poolParities?.[Number(index)] ?? info.backend?.standardSCParity ?? 0;
    const usable = stripe === 0 ? raw : (raw * (stripe - parity)) / stripe;
    const percent = raw === 0 ? 0 : (sum(({ rawUsage }) => rawUsage) * 100) / raw;
    return [
      ordinal(Number(index) + 1),
      `${percent.toFixed(1)}% (total: ${formatSize(usable)})`,
      String(stripe),
      String(info.backend?.totalSets?.[Number(index)] ?? all.length),
    ];
  });
  return renderTable(['Pool', 'Drives Usage', 'Erasure stripe size', 'Erasure sets'], rows);
}

function usageLine(info: ServerInfo, paint: Palette): string | undefined {
  const size = info.usage?.size ?? 0;
  const counts = [
    [info.buckets?.count ?? 0, 'Bucket'],
    [info.objects?.count ?? 0, 'Object'],
    [info.versions?.count ?? 0, 'Version'],
    [info.deletemarkers?.count ?? 0, 'Delete Marker'],
  ] as const;
  if (size === 0 && counts.every(([count]) => count === 0)) return undefined;
  if (info.objects?.error !== undefined) return `${plural(...counts[0])}, objects not scanned yet`;
  const shown = counts.filter(([count, noun]) => count > 0 || noun === 'Bucket' || noun === 'Object');
  return [`${paint.strong(formatSize(size))} Used`, ...shown.map(([count, noun]) => plural(count, noun))].join(', ');
}

function drivesLine(info: ServerInfo, paint: Palette): string {
  const { onlineDisks: online = 0, offlineDisks: offline = 0, standardSCParity: parity } = info.backend ?? {};
  const line = `${plural(online, 'drive')} online, ${plural(offline, 'drive')} offline`;
  return `${(offline === 0 ? paint.good : paint.bad)(line)}${parity === undefined ? '' : `, EC:${parity}`}`;
}

/** `1st`, `2nd`, `11th`. */
function ordinal(count: number): string {
  const ending = count % 100 >= 11 && count % 100 <= 13 ? 'th' : (['th', 'st', 'nd', 'rd'][count % 10] ?? 'th');
  return `${count}${ending}`;
}
