/** The code that the JSON and Parquet readers share. In both formats a record is one value, usually a struct. */
import type { Path, Query } from '../sql/expression.js';
import type { Evaluate } from '../sql/predicates.js';
import { pathGetter, positionOf, type NameStep, type Step } from '../values/paths.js';
import { isStruct, type Value } from '../values/value.js';
import type { Row } from './reader.js';

/** Decides whether a top-level field must be decoded. If the projection is undefined, all fields must be decoded. */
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
    // The first name in a path can stand for the record itself instead of one of its fields, in two cases:
    // 1. The name is `_1`, and the record is not a struct.
    // 2. The name is the implicit alias, and the record has no field of that name. If FROM gives no alias, the implicit
    // alias is the last name of the FROM path, such as `items` in `FROM S3Object[*].items[*]`.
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
