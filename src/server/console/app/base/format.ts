/** Formats sizes, counts and times for the user's locale. */
import { locale } from './text.js';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

/** Formats a size, for example as `1.4 MiB`. */
export function size(bytes: number): string {
  const step = bytes < 1024 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log2(bytes) / 10));
  const value = bytes / 1024 ** step;
  const digits = step === 0 || value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${value.toLocaleString(locale(), { maximumFractionDigits: digits })} ${UNITS[step] ?? ''}`;
}

export const rate = (bytesPerSecond: number): string => `${size(Math.round(bytesPerSecond))}/s`;

export const count = (value: number): string => value.toLocaleString(locale(), { maximumFractionDigits: 1 });

export const percent = (part: number, whole: number): string =>
  `${whole === 0 ? 0 : Math.floor((part * 100) / whole)} %`;

/** Omits the year if it is the current one. */
export function time(at: number | string): string {
  const date = new Date(at);
  const isThisYear = date.getFullYear() === new Date().getFullYear();
  return date.toLocaleString(locale(), {
    ...(!isThisYear && { year: 'numeric' }),
    month: 'short',
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
  });
}

export const clock = (at: number | string): string => new Date(at).toLocaleTimeString(locale(), { hour12: false });

export const dateAndClock = (at: number | string): string =>
  new Date(at).toLocaleString(locale(), { dateStyle: 'medium', timeStyle: 'medium' });

export const fullTime = (at: number | string): string =>
  new Date(at).toLocaleString(locale(), { dateStyle: 'full', timeStyle: 'medium' });

/** Formats a duration, for example as `3 d 4 h`, `12 min` or `40 s`. */
export function duration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  const [days, hours, minutes] = [
    Math.floor(seconds / 86_400),
    Math.floor(seconds / 3600) % 24,
    Math.floor(seconds / 60) % 60,
  ];
  if (days > 0) return `${days} d ${hours} h`;
  if (hours > 0) return `${hours} h ${minutes} min`;
  return minutes > 0 ? `${minutes} min` : `${seconds} s`;
}

/** Formats a latency, for example as `0.8 ms`, `35 ms` or `1.2 s`. */
export function latency(ms: number): string {
  return ms >= 1000 ? `${(ms / 1000).toFixed(1)} s` : `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

/** Formats a time as the value of a `datetime-local` input, in the browser's time zone. */
export function localTime(at: string): string {
  const date = new Date(at);
  return at === '' ? '' : new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** A user or group name for display. Escaped UTF-8 in an LDAP DN is decoded: `uid=zo\c3\ab` becomes `uid=zoë`. */
export const holderName = (name: string): string =>
  name.replace(/(?<==.*)(?:\\[89a-f][\da-f])+/g, (escapes) =>
    new TextDecoder().decode(Uint8Array.from(escapes.split('\\').slice(1), (hex) => Number.parseInt(hex, 16))),
  );
