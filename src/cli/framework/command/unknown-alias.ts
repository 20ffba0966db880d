/** The error for an unknown alias. */
import { UsageError } from '../../../shared/base/index.js';
import { Failure } from './failure.js';

export function unknownAlias(name: string): Failure {
  return new Failure(
    `No such alias \`${name}\` found.`,
    new UsageError(`Use \`mts alias set ${name} URL\` to add an alias.`),
  );
}
