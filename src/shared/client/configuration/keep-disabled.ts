/**
 * Keeps a disabled configuration target, such as `notify_webhook:primary`, disabled when its settings change. Servers
 * enable a target whenever a change omits `enable`.
 */
import { MAIN_TARGET, settingNamed, subsystemNamed } from '../../config/index.js';
import { responseBytes } from '../admin/response.js';
import type { ServerInfo } from '../admin/types.js';
import { isS3Error } from '../errors.js';
import type { IdentityCalls } from '../identities/calls.js';
import { readShown, type PastChange } from './shown.js';

const OFF = /^(?:off|false|f|0|disabled)$/i;
/** MinIO returns its configuration history in no order, so all of it is needed. */
const HISTORY_MAX = '1000000';

/**
 * Adds `enable=off` to the settings for a target that is configured and disabled. On MinIO, that state is derived from
 * the configuration history, which can be incomplete, so a target may be kept disabled by mistake. `onKept` is called
 * whenever `enable=off` is added, and must tell the user.
 *
 * @param name `SUBSYSTEM[:TARGET]`
 * @param settings space-separated `key=value` pairs
 */
export async function keepingDisabled(
  calls: IdentityCalls,
  name: string,
  settings: string,
  onKept?: (name: string) => void,
): Promise<string> {
  const [key = '', named] = name.split(':');
  const subsystem = subsystemNamed(key);
  const namesStatus = /(?:^|\s)enable=/.test(settings.replace(/"[^"]*"/g, ''));
  if (subsystem === undefined || settingNamed(subsystem, 'enable') === undefined || namesStatus) return settings;
  const shown = await calls.sealedText('GET', 'get-config-kv', { query: { key } });
  const valuesIn = (text: string): (readonly [string, string])[] =>
    readShown(text.replace(/^# (?!MINIO_)/gm, ''))
      .filter(({ subSystem, target = MAIN_TARGET }) => subSystem === key && target === (named || MAIN_TARGET))
      .flatMap(({ kv }) => [['enable', 'on'] as const, ...kv.map((one) => [one.key, one.value] as const)]);
  const { changes, areSinceStart } = await unshownChanges(calls);
  const [atStart, latest] = [new Map(valuesIn(shown)), new Map([shown, ...changes].flatMap(valuesIn))];
  const valueOf = (setting: string): string => latest.get(setting) ?? '';
  const isOff = (areSinceStart ? [latest] : [atStart, latest]).some((values) => OFF.test(values.get('enable') ?? ''));
  const isConfigured = subsystem.settings.some(
    (one) => one.isRequired === true && !['', one.default].includes(valueOf(one.key)),
  );
  if (!isConfigured || !isOff) return settings;
  onKept?.(named ? name : key);
  return `${settings} enable=off`;
}

/**
 * The changes that MinIO has stored but does not show: it shows most settings as they were at its start, and later
 * changes only in its history. Oldest first. If the caller may not ask when the server started, the changes from before
 * that start are included too, and `areSinceStart` is false.
 */
async function unshownChanges(
  calls: IdentityCalls,
): Promise<{ readonly changes: readonly string[]; readonly areSinceStart: boolean }> {
  if ((await calls.s3.identify()) === 'mts') return { changes: [], areSinceStart: true };
  const history = await calls.sealed<PastChange[]>('GET', 'list-config-history-kv', { query: { count: HISTORY_MAX } });
  const startMs = await startTimeMs(calls);
  const changes = (history ?? [])
    .map(({ createTime, data }) => ({ atMs: Date.parse(createTime), data }))
    .filter(({ atMs }) => atMs >= (startMs ?? 0))
    .sort((a, b) => a.atMs - b.atMs);
  return { changes: changes.map(({ data }) => data), areSinceStart: startMs !== undefined };
}

/** When the node that has run longest started, by the server's clock. The result can be early, but never late. */
async function startTimeMs(calls: IdentityCalls): Promise<number | undefined> {
  try {
    const sentMs = performance.now();
    const response = await calls.send('GET', 'info');
    const { servers = [] } = JSON.parse((await responseBytes(response)).toString()) as Partial<ServerInfo>;
    // The uptime is rounded down to seconds.
    const uptimeMs = 1000 * (1 + Math.max(0, ...servers.map(({ uptime = 0 }) => uptime)));
    return Date.parse(response.headers.date ?? '') - uptimeMs - (performance.now() - sentMs) || undefined;
  } catch (error) {
    if (isS3Error(error, 'AccessDenied')) return undefined;
    throw error;
  }
}
