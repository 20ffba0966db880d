/**
 * The aggregate functions COUNT, SUM, AVG, MIN and MAX. All skip NULL and MISSING; all but COUNT also skip empty
 * fields.
 */
import { invalidData, quoted } from '../errors.js';
import { compare, compareUntyped, inferType } from '../values/compare.js';
import { Decimal } from '../values/decimal.js';
import { calculate, float, isBlank, isNumeric, toDouble, toNumeric } from '../values/numbers.js';
import { isAbsent, toText, type Numeric, type Value } from '../values/value.js';
import type { AggregateName } from './expression.js';

export interface Aggregate {
  add(value: Value): void;
  result(): Value;
}

/** @param isField true if the operand is a field of the record, whose text may stand for a number or a timestamp */
export function createAggregate(name: AggregateName, isField: boolean): Aggregate {
  if (name === 'COUNT') return new Count();
  return name === 'SUM' || name === 'AVG' ? new Sum(name === 'AVG') : new Extreme(name, isField);
}

class Count implements Aggregate {
  #count = 0;

  add(value: Value): void {
    if (!isAbsent(value)) this.#count++;
  }

  result(): Value {
    return this.#count;
  }
}

class Sum implements Aggregate {
  #count = 0;
  #sum: Numeric = 0;

  constructor(private readonly isAverage: boolean) {}

  add(value: Value): void {
    const number = toNumeric(value);
    if (number === null) return;
    this.#count++;
    // The average of integers is a FLOAT, so add them as FLOATs. A sum of 64-bit integers could overflow.
    const term = this.isAverage && !(number instanceof Decimal) ? float(toDouble(number)) : number;
    this.#sum = calculate('+', this.#sum, term);
  }

  result(): Value {
    if (this.#count === 0) return null;
    return this.isAverage ? calculate('/', this.#sum, this.#count) : this.#sum;
  }
}

class Extreme implements Aggregate {
  #best: Value = null;

  constructor(
    private readonly name: 'MIN' | 'MAX',
    private readonly isField: boolean,
  ) {}

  add(value: Value): void {
    if (isAbsent(value) || Number.isNaN(value) || (this.isField && isBlank(value))) return;
    const inferred = this.isField && typeof value === 'string' ? inferType(value) : value;
    // A timestamp in a field is returned as it was written.
    const candidate = isNumeric(inferred) ? inferred : value;
    if (this.#best === null) {
      this.#best = candidate;
      return;
    }
    const order = (this.isField ? compareUntyped : compare)(candidate, this.#best, true) ?? NaN;
    if (Number.isNaN(order)) {
      const values = `${quoted(toText(value))} with ${quoted(toText(this.#best))}`;
      invalidData(`${this.name} cannot compare ${values}; exclude one with WHERE or use CAST(... AS STRING)`);
    }
    if (this.name === 'MIN' ? order < 0 : order > 0) this.#best = candidate;
  }

  result(): Value {
    return this.#best;
  }
}
