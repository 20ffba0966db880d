/** The log output of a server process: human-readable lines on stderr, or pino's JSON lines on stdout. */
import { pino } from 'pino';

import { logFieldText, sanitize, type Log } from '../../../shared/base/index.js';

/** `write` takes one line without a newline. */
export function humanLog(write: (line: string) => void, isQuiet: boolean): Log {
  const line = (level: string, message: string, fields: Record<string, unknown> = {}): void => {
    const details = Object.entries(fields).flatMap(([name, value]) =>
      value === undefined || (typeof value === 'string' && message.includes(value))
        ? []
        : [`${name}=${printable(name, value)}`],
    );
    write([new Date().toISOString(), level.padEnd(5), sanitize(message), ...details].join(' '));
  };
  return {
    info: (message, fields) => isQuiet || line('INFO', message, fields),
    warn: (message, fields) => line('WARN', message, fields),
    error: (message, fields) => line('ERROR', message, fields),
  };
}

/** One JSON object per line; `isQuiet` omits levels below warning. */
export function jsonLog(destination: { write(text: string): void }, isQuiet: boolean): Log {
  const logger = pino(
    {
      level: isQuiet ? 'warn' : 'info',
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (level) => ({ level }) },
    },
    destination,
  );
  return {
    info: (message, fields) => logger.info(jsonFields(fields), sanitize(message)),
    warn: (message, fields) => logger.warn(jsonFields(fields), sanitize(message)),
    error: (message, fields) => logger.error(jsonFields(fields), sanitize(message)),
  };
}

/** An Error becomes its message, since it has no JSON form. */
function jsonFields(fields: Record<string, unknown> = {}): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      const isText = typeof value === 'string' || value instanceof Error;
      return [name, isText ? sanitize(logFieldText(value), { name, isJsonValue: true }) : value];
    }),
  );
}

/** Quoted unless it is one plain word, so that a client's text cannot pass for further fields. */
function printable(name: string, value: unknown): string {
  const text = sanitize(logFieldText(value), { name });
  return /^[\w./:@+-]+$/.test(text) ? text : `"${text.replace(/\\(?![nrtu])|"/g, '\\$&')}"`;
}
