/** Suggestions for mistyped names. */
import { distance } from 'fastest-levenshtein';

/** The largest edit distance that counts as a typo. */
const TYPING_ERRORS_MAX = 2;

/** The name with the smallest edit distance; undefined if none is close enough. */
export function closest(typed: string, names: readonly string[]): string | undefined {
  const near = names
    .filter((name) => Math.abs(name.length - typed.length) <= TYPING_ERRORS_MAX)
    .map((name) => ({ name, distance: distance(typed, name) }))
    .sort((a, b) => a.distance - b.distance)[0];
  return near !== undefined && near.distance <= Math.min(TYPING_ERRORS_MAX, typed.length - 1) ? near.name : undefined;
}

/** A message lists at most this many valid names. */
const LISTED_NAMES_MAX = 12;
const QUOTED_LENGTH_MAX = 64;

/** The end of a message about an unknown name: the closest valid name in any letter case, or else the valid names. */
export function suggestion(typed: string, names: readonly string[]): string {
  const folded = names.map((name) => name.toLowerCase());
  const word = shortened(typed).toLowerCase();
  const related = folded.filter((name) => word.length > 2 && (name.includes(word) || word.includes(name)));
  const meant = closest(word, folded) ?? (related.length === 1 ? related[0] : undefined);
  if (meant !== undefined) return `did you mean "${names[folded.indexOf(meant)]}"?`;
  if (names.length === 0) return 'no value is allowed here';
  const listed = names.slice(0, LISTED_NAMES_MAX).join(', ');
  return `expected ${names.length > 1 ? 'one of ' : ''}${listed}${names.length > LISTED_NAMES_MAX ? ', ...' : ''}`;
}

/** A user's text, cut to a length that a message can quote. */
export function shortened(text: string): string {
  return text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}...` : text;
}
