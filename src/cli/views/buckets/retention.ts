/** Retentions as `retention` shows them. */
import { plural } from '../../../shared/base/index.js';
import type { DefaultRetention, NamedVersion, RemoteLocation, Retention } from '../../operations/index.js';
import { centered, nameOf, versionNote } from './object-lock.js';
import { formatJsonTime } from '../output/time.js';

const MINUTE_MS = 60_000;

export function bucketRetentionObject(op: 'set' | 'clear' | 'info', retention: DefaultRetention | undefined): object {
  return {
    op,
    enabled: 'Enabled',
    mode: retention?.mode ?? '',
    validity: validityText(retention),
    status: 'success',
  };
}

export function bucketRetentionText(retention: DefaultRetention | undefined): string {
  return retention === undefined
    ? 'Object locking is not enabled.'
    : `Object locking '${retention.mode}' is configured for ${validityText(retention)}.`;
}

const validityText = (retention: DefaultRetention | undefined): string =>
  retention === undefined ? '0' : `${retention.count}${retention.unit.toUpperCase()}`;

export function retentionBlock(
  name: string,
  versionId: string | undefined,
  retention: Retention | undefined,
  nowMs: number,
): string {
  const state = retention === undefined ? 'NO RETENTION' : `${retention.mode}, ${endText(retention.untilMs - nowMs)}`;
  return [
    `Name    : ${name}`,
    ...(versionId === undefined ? [] : [`Version : ${versionId}`]),
    `Mode    : ${state}`,
    '',
  ].join('\n');
}

export function retentionRow(
  name: string,
  versionId: string | undefined,
  retention: Retention | undefined,
  nowMs: number,
): string {
  const isOver = retention?.mode === 'GOVERNANCE' && retention.untilMs < nowMs;
  const state = retention === undefined ? 'NO RETENTION' : `${retention.mode} ${isOver ? 'EXPIRED' : ''}`;
  return `[ ${centered(state, 18)} ]  ${versionId === undefined ? '' : `${versionId}  `}${name}`;
}

const endText = (leftMs: number): string =>
  leftMs < 0 ? `expired ${spanText(-leftMs)} ago` : `expiring in ${spanText(leftMs)}`;

function spanText(ms: number): string {
  const minutes = Math.floor(ms / MINUTE_MS);
  const [days, hours] = [Math.floor(minutes / 1440), Math.floor(minutes / 60) % 24];
  if (days > 2) return plural(days, 'day');
  if (days > 0) return `${plural(days, 'day')}, ${plural(hours, 'hour')}`;
  if (hours > 0) return `${plural(hours, 'hour')} ${plural(minutes % 60, 'minute')}`;
  return minutes > 0 ? plural(minutes, 'minute') : plural(Math.floor(ms / 1000), 'second');
}

/** The JSON result of changing one version's retention. */
export function retentionChange(
  op: 'set' | 'clear',
  location: RemoteLocation,
  version: NamedVersion,
  mode: string,
): object {
  return {
    op,
    mode,
    validity: '',
    urlpath: nameOf(location, version),
    versionID: version.versionId ?? '',
    status: 'success',
    error: null,
  };
}

export const retentionChangeText = (op: 'set' | 'clear', location: RemoteLocation, version: NamedVersion): string =>
  `Object retention successfully ${op === 'set' ? 'set' : 'cleared'} for \`${nameOf(location, version)}\`${versionNote(version)}.`;

export function retentionObject(
  location: RemoteLocation,
  version: NamedVersion,
  retention: Retention | undefined,
): object {
  return {
    mode: retention?.mode ?? '',
    until: retention === undefined ? '0001-01-01T00:00:00Z' : formatJsonTime(new Date(retention.untilMs)),
    urlpath: nameOf(location, version),
    versionID: version.versionId ?? '',
    status: 'success',
    error: null,
  };
}
