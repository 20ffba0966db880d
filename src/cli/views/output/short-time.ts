/** Durations in few characters. */
import { plural } from '../../../shared/base/index.js';

/** `3 days`, `5 hours`, `40 seconds`: the largest unit alone, as mc shows an uptime. */
export function formatRoughDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  const [unit, size] = CALENDAR.find(([, size]) => size <= 86_400 && seconds >= size) ?? ['second', 1];
  return plural(Math.floor(seconds / size), unit);
}

/** `7 months from now`, `2 days ago`: the largest unit alone. */
export function formatFromNow(date: Date, nowMs: number): string {
  const seconds = Math.round((date.getTime() - nowMs) / 1000);
  const [unit, size] = CALENDAR.find(([, size]) => Math.abs(seconds) >= size) ?? [];
  if (size === undefined) return 'now';
  return `${plural(Math.floor(Math.abs(seconds) / size), unit)} ${seconds < 0 ? 'ago' : 'from now'}`;
}

const CALENDAR = [
  ['year', 365 * 86_400],
  ['month', 30 * 86_400],
  ['week', 7 * 86_400],
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
] as const;

/** `1h 5m`, `12s`: for the time remaining. */
export function formatRemaining(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m ${seconds % 60}s`;
  const hours = Math.floor(seconds / 3600);
  return hours < 48 ? `${hours}h ${Math.floor((seconds % 3600) / 60)}m` : `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

/** `191µs`, `2.0ms`, `1.25s`: how long a call took. */
export function formatCallTime(ms: number): string {
  if (ms < 1) return `${Math.round(ms * 1000)}µs`;
  if (ms < 10) return `${ms.toFixed(1)}ms`;
  return ms < 1000 ? `${Math.round(ms)}ms` : `${(ms / 1000).toFixed(2)}s`;
}
