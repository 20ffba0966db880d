/** Shortens the names of drives so that they stay distinct. */

/** Truncates a text at its start, for texts such as a drive's path whose end is the distinctive part: `…/export1`. */
export function endOf(text: string, width: number): string {
  const characters = [...text];
  return characters.length <= width ? text : `…${characters.slice(characters.length - width + 1).join('')}`;
}

/** `store-07` of `store-07.example.net:9000`. An IP address stays whole, with its port. */
export const withoutDomain = (host: string): string => (/^[\d.:]+$|^\[/.test(host) ? host : host.replace(/[.:].*/, ''));

/**
 * Returns a function that gives each name in `all` a distinct label. It is the first of these that keeps the labels
 * distinct:
 * 1. `shorten`.
 * 2. A function that omits the parts of host names and paths that the names share, as in `…/mts-0.…/export-1`.
 * 3. A function that returns the full name.
 */
export function distinctNames(all: readonly string[], shorten: (name: string) => string): (name: string) => string {
  const names = [...new Set(all)];
  const isDistinct = (label: (name: string) => string): boolean => new Set(names.map(label)).size === names.length;
  if (isDistinct(shorten)) return shorten;
  // The parts are words at even indexes and separators at odd ones. Only names with the same number of parts are
  // compared, because pools can have names of different forms.
  const partsOf = (name: string): string[] => name.split(/([/.:]+)/);
  const split = names.map(partsOf);
  const differences = (name: string): string => {
    const parts = partsOf(name);
    const alike = split.filter(({ length }) => length === parts.length);
    const differs = (index: number): boolean => alike.some((other) => other[index] !== parts[index]);
    if (alike.length < 2) return shorten(name);
    const isKept = (index: number): boolean => differs(index) || (index % 2 === 1 && differs(index + 1));
    return parts.map((part, index) => (isKept(index) ? part : index === 0 || isKept(index - 1) ? '…' : '')).join('');
  };
  return isDistinct(differences) ? differences : (name) => name;
}
