/** Positional arguments. One declaration gives the help and the number of arguments that a command accepts. */
import { Args, type Interfaces } from '@oclif/core';

/** `list` is one or more. */
type Count = 'one' | 'optional' | 'list' | 'optional list';

export function argument(description: string, count: Count = 'one'): Interfaces.ArgInput[string] {
  const required = count === 'one' || count === 'list';
  const multiple = count === 'list' || count === 'optional list';
  return { ...Args.string({ description }), required, multiple };
}

/** The one argument of commands that take locations. */
export function targetArguments(count: Count = 'list'): Interfaces.ArgInput {
  return { target: argument('ALIAS/BUCKET/PREFIX, or a local path', count) };
}

/** The smallest and the largest number of arguments that the declarations allow. */
export function countsOf(args: Interfaces.ArgInput): readonly [least: number, most: number] {
  const all = Object.values(args);
  return [all.filter(({ required }) => required).length, all.some(({ multiple }) => multiple) ? Infinity : all.length];
}
