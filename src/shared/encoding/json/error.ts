/** The one error of this module. Callers convert it to the error code of their API. */
import { shortened } from '../../base/index.js';

/** Field names and list indexes from the root of a document to one value. */
export type Path = readonly (string | number)[];

/** The message reads `line 4: Rules[0].Filter: expected an object, found a string`, with no full stop at the end. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';

  constructor(
    readonly problem: string,
    readonly path: Path = [],
    readonly line?: number,
  ) {
    super([line === undefined ? '' : `line ${line}`, pathText(path), problem].filter((part) => part !== '').join(': '));
  }
}

function pathText(path: Path): string {
  return path
    .map((step, index) => {
      if (typeof step === 'number') return `[${step}]`;
      if (!/^[\w:-]{1,64}$/.test(step)) return `[${JSON.stringify(shortened(step))}]`;
      return index === 0 ? step : `.${step}`;
    })
    .join('');
}
