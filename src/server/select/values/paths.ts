/** Evaluates SQL paths such as `a.b[3]` on lists and structs, which are the arrays and objects of JSON. */
import { quoted, SelectError } from '../errors.js';
import { isList, isStruct, type Struct, type Value } from './value.js';

export interface NameStep {
  readonly kind: 'name';
  readonly name: string;
  /** Quoted names are case-sensitive. */
  readonly isQuoted: boolean;
}

/** `.name`, `[3]`, `[*]` or `.*` */
export type Step =
  | NameStep
  | { readonly kind: 'index'; readonly index: number }
  | { readonly kind: 'items' }
  | { readonly kind: 'members' };

/** The zero-based position that a name such as `_1` stands for. */
export const positionOf = (name: string): number | undefined =>
  /^_[1-9]\d{0,6}$/.test(name) ? Number(name.slice(1)) - 1 : undefined;

export function ambiguousName(name: string, candidates: readonly string[]): never {
  throw new SelectError(
    'AmbiguousFieldName',
    `The name ${quoted(name)} matches ${candidates.slice(0, 2).map(quoted).join(' and ')}; write one of them in double quotes`,
  );
}

/**
 * Tries the exact name first. If no member has it, a name such as `_1` selects a member by position, and any other
 * unquoted name matches in any letter case.
 */
function memberGetter({ name, isQuoted }: NameStep): (struct: Struct) => Value {
  const lowerName = name.toLowerCase();
  const position = positionOf(name);
  return (struct) => {
    const exact = struct.get(name);
    if (exact !== undefined) return exact;
    if (position !== undefined) return [...struct.values()][position];
    if (isQuoted) return undefined;
    let match: string | undefined;
    for (const key of struct.keys()) {
      if (key.length !== name.length || key.toLowerCase() !== lowerName) continue;
      if (match !== undefined) ambiguousName(name, [match, key]);
      match = key;
    }
    return match === undefined ? undefined : struct.get(match);
  };
}

/**
 * Compiles a path in an expression. A wildcard on a list applies the rest of the path to each item, and gives the list
 * of the results. On any other value, a wildcard has no effect.
 */
export function pathGetter(steps: readonly Step[]): (value: Value) => Value {
  return steps.reduceRight<(value: Value) => Value>(
    (rest, step) => {
      if (step.kind === 'index') return (value) => (isList(value) ? rest(value[step.index]) : undefined);
      if (step.kind !== 'name') return (value) => (isList(value) ? value.map(rest) : rest(value));
      const member = memberGetter(step);
      return (value) => (isStruct(value) ? rest(member(value)) : undefined);
    },
    (value) => value,
  );
}

/**
 * Compiles a path in the FROM clause. Each match of a wildcard is a record, and a path without a match gives one record
 * that is MISSING (undefined).
 */
export function recordsGetter(steps: readonly Step[]): (value: Value) => readonly Value[] {
  return steps.reduceRight<(value: Value) => readonly Value[]>(
    (rest, step) => {
      if (step.kind === 'name' || step.kind === 'index') {
        const get = pathGetter([step]);
        return (value) => rest(get(value));
      }
      return (value) => {
        if (isList(value)) return value.flatMap(rest);
        return step.kind === 'members' && isStruct(value) ? [...value.values()].flatMap(rest) : rest(value);
      };
    },
    (value) => [value],
  );
}
