/** What JSON and Parquet have in common: a record is a value, usually a struct. */
import type { Path, Query } from '../sql/expression.js';
import type { Evaluate } from '../sql/predicates.js';
import { pathGetter, positionOf, type NameStep, type Step } from '../values/paths.js';
import { isStruct, type Value } from '../values/value.js';
import type { Row } from './reader.js';

/** Decides whether a top-level field must be decoded. undefined: all must. */
export type Projection = ((name: string) => boolean) | undefined;

export function projectionOfSteps(firstSteps: readonly (Step | undefined)[]): Projection {
  const names = new Set<string>();
  for (const step of firstSteps) {
    if (step?.kind !== 'name' || positionOf(step.name) !== undefined) return undefined;
    names.add(step.name.toLowerCase());
  }
  return (name) => names.has(name.toLowerCase());
}

export function projectionOf({ columns, paths }: Query): Projection {
  if (columns === undefined || paths.some((path) => path.startsWithImplicitAlias)) return undefined;
  return projectionOfSteps(paths.map(({ steps }) => steps[0]));
}

export abstract class ValueRecords {
  readonly isUntyped = false;
  protected current: Value;

  bind({ steps, startsWithImplicitAlias }: Path): Evaluate {
    const get = pathGetter(steps);
    const { name } = (steps[0] ?? { name: '' }) as NameStep;
    // `_1`, or the last name of a FROM path without an alias, can stand for the record itself. `_1` does so if the
    // record is not a struct, and the FROM name unless the record has a field of that name.
    if (!startsWithImplicitAlias && name !== '_1') return () => get(this.current);
    const getBelowAlias = pathGetter(steps.slice(1));
    return () => {
      const record = this.current;
      return isStruct(record) && (!startsWithImplicitAlias || record.has(name)) ? get(record) : getBelowAlias(record);
    };
  }

  bindAll(): () => Row {
    return () => {
      const record = this.current;
      if (!isStruct(record)) return { names: ['_1'], values: [record] };
      return { names: [...record.keys()], values: [...record.values()] };
    };
  }
}
