/**
 * Merges history entries (stored occurrences of problems, admin changes, deletions and so on) when there are too many
 * to store separately. A merged entry is called a sum. Its `facts` describe what the occurrences have in common.
 */
import type { Entry } from './entries.js';
import { addFolder } from './folders.js';

/**
 * Entries with the same key are merged with each other first. The key has the fields that an operator would miss most,
 * such as the user and the bucket, so those survive the merge.
 */
export function sumKey({ facts }: Pick<Entry, 'facts'>): string {
  switch (facts.kind) {
    case 'problem':
      return JSON.stringify([facts.check, facts.subject, facts.severity]);
    case 'node':
      return facts.action;
    case 'job':
      return `${facts.jobKind} ${facts.state}`;
    case 'admin':
      return JSON.stringify([facts.user, facts.service, facts.action, facts.bucket]);
    case 'objects':
      return JSON.stringify([facts.user, facts.service, facts.bucket]);
    case 'sample':
      return '';
  }
}

/**
 * The required fields of `facts`, which a sum cannot omit. If the merged entries differ in such a field, a field in
 * `TEXTS` becomes an empty string, and a field in `CHOICES` keeps the value of the first entry.
 */
const TEXTS = new Set(['check', 'subject', 'condition', 'cause', 'detail', 'version', 'jobKind', 'description']);
const CHOICES = new Set(['severity', 'state', 'markers']);

/**
 * The fields that `first` and `second` have with the same value. A field that differs is omitted, except for `TEXTS`
 * and `CHOICES` (see above), `action` (emptied, unless the kind is `node`) and `details` (reduced to the equal pairs).
 */
export function commonFacts<Facts extends Entry['facts']>(first: Facts, second: Facts): Facts {
  const other = new Map<string, unknown>(Object.entries(second));
  const fields = Object.entries(first).flatMap(([name, value]: [string, unknown]) => {
    if (value === other.get(name) || CHOICES.has(name)) return [[name, value]];
    if (name === 'action') return [[name, first.kind === 'node' ? value : '']];
    if (name !== 'details') return TEXTS.has(name) ? [[name, '']] : [];
    const details = other.get(name) as Record<string, string>;
    return [[name, Object.fromEntries(Object.entries(value as object).filter(([key, text]) => details[key] === text))]];
  });
  return Object.fromEntries(fields) as Facts;
}

/** Adds an entry to a sum. Adding a problem clears the sum's end, because that occurrence has not ended yet. */
export function addToSum(
  sum: Entry,
  added: Omit<Entry, 'id' | 'revision' | 'writer' | 'day'>,
  foldersMax: number,
): void {
  sum.facts = commonFacts(sum.facts, added.facts);
  sum.count += added.count;
  sum.endMs = added.facts.kind === 'problem' ? undefined : (added.endMs ?? added.startMs);
  sum.run = added.run ?? sum.run;
  for (const folder of added.folders ?? []) addFolder((sum.folders ??= []), folder, foldersMax);
}
