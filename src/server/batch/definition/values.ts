/** The scalar values of job definitions. Parsers return undefined for invalid text. */
import type { GenericSchema } from 'valibot';
import { httpOrigin, parseDurationMs } from '../../../shared/base/index.js';
import { parseKmsContext } from '../../../engine/content/index.js';
import { nsToMs, rfc3339ToNs } from '../../../shared/format/index.js';
import type { SchemaBuilders } from '../../../shared/encoding/index.js';

const TEXT_LENGTH_MAX = 4096;

/** Accepts only the units that MinIO accepts in a job file, and limits the digits so that the result is finite. */
export function durationMs(text: string): number | undefined {
  if (/[^\d.nusmhdw]|\d{13}|\.\d{10}/.test(text)) return undefined;
  return text === '0' ? 0 : parseDurationMs(text);
}

function timeMs(text: string): number | undefined {
  const day = text.slice(0, 10);
  // Reject a day that does not exist. JavaScript's Date would take February 31 for a day in March.
  if (!/^\d{4}-\d\d-\d\d$/.test(day) || new Date(day).toJSON()?.startsWith(day) !== true) return undefined;
  const ns = rfc3339ToNs(text === day ? `${day}T00:00:00Z` : text);
  return ns === undefined ? undefined : nsToMs(ns);
}

function sizeBytes(text: string): number | undefined {
  const [, count, unit = '', binary] = /^(\d{1,16}(?:\.\d{1,9})?) ?(?:([kmgtp])(i)?)?b?$/i.exec(text) ?? [];
  const power = unit === '' ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1;
  return count === undefined ? undefined : Math.round(Number(count) * (binary ? 1024 : 1000) ** power);
}

function httpUrl(text: string): URL | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url && /^https?:$/.test(url.protocol) && url.username + url.password === '' ? url : undefined;
}

export type Values = ReturnType<typeof valueSchemas>;

export function valueSchemas(v: SchemaBuilders) {
  const text = v.pipe(v.string(), v.maxLength(TEXT_LENGTH_MAX));
  const parsed = <T>(parse: (text: string) => T | undefined, expected: string): GenericSchema<unknown, T> =>
    v.pipe(
      v.string(`expected ${expected}`),
      v.maxLength(TEXT_LENGTH_MAX),
      v.rawTransform<string, T>(({ dataset, addIssue, NEVER }) => {
        const value = parse(dataset.value);
        if (value === undefined) addIssue({ message: `expected ${expected}` });
        return value ?? NEVER;
      }),
    );
  return {
    text,
    name: v.pipe(text, v.nonEmpty()),
    /**
     * A field that may be missing, null or an empty string, all of which become undefined. MinIO prints unset fields as
     * empty in the output of `mc batch describe`.
     */
    unset: <T>(schema: GenericSchema<unknown, T>): GenericSchema<unknown, T | undefined> =>
      v.optional(
        v.pipe(
          v.unknown(),
          v.transform((input) => (input === '' || input === null ? undefined : input)),
          v.optional(schema),
        ),
      ),
    duration: parsed(durationMs, 'a duration such as 500ms, 12h or 7d12h'),
    time: parsed(timeMs, 'a time such as 2030-01-31T12:00:00Z, or a date'),
    size: parsed(sizeBytes, 'a size such as 4096, 10MiB or 1GB'),
    count: (max: number) =>
      parsed(
        (one) => (/^\d+$/.test(one) && Number(one) <= max ? Number(one) : undefined),
        `a whole number from 0 to ${max}`,
      ),
    flag: parsed((one) => (/^(true|false)$/i.test(one) ? one.toLowerCase() === 'true' : undefined), 'true or false'),
    url: parsed((one) => httpUrl(one)?.href, 'an http or https URL without credentials'),
    origin: parsed(httpOrigin, 'http://HOST[:PORT] or https://HOST[:PORT], without credentials or a path'),
    kmsContext: parsed(parseKmsContext, 'a base64-encoded JSON object with string values'),
  };
}
