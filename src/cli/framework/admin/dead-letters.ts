/** The `event dead-letter` commands. A dead letter is an event that the server has stopped trying to deliver. */
import { Flags } from '@oclif/core';

import { plural, UsageError } from '../../../shared/base/index.js';
import type { DeadLetterPage, NodeFailure } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import type { FlagValues } from '../command/command.js';
import { Failure, failWith } from '../command/failure.js';
import { deadLetterLine } from '../../views/index.js';
import { type AdminCommand, type AdminTarget } from './admin-command.js';

export const deadLetterArguments = {
  target: argument('ALIAS'),
  arn: argument('limit the command to this target: an ARN, or NAME:TYPE such as main:audit_webhook', 'optional'),
};

export const deadLetterFlags = {
  id: Flags.string({ description: 'ID of an event; can be repeated', multiple: true, multipleNonGreedy: true }),
  all: Flags.boolean({ description: 'select all events' }),
};

const failureText = ({ node, reason }: NodeFailure): string => `The request failed on node ${node}: ${reason}.`;

export async function listDeadLetters(command: AdminCommand): Promise<void> {
  const { admin, arn } = await selectedTarget(command);
  const failures = new Map<string, NodeFailure>();
  let [after, count]: [string | undefined, number] = ['', 0];
  while (after !== undefined) {
    const page: DeadLetterPage = await admin
      .listDeadLetters(arn, after)
      .catch(failWith('Unable to list the dead letters.'));
    for (const event of page.events) command.say({ status: 'success', ...event }, deadLetterLine(event));
    for (const failure of page.failures) failures.set(failure.node, failure);
    count += page.events.length;
    after = page.next;
  }
  if (failures.size > 0)
    throw new Failure(['The list is incomplete.', ...[...failures.values()].map(failureText)].join(' '));
  if (count === 0 && !command.flags.json) command.print('There are no dead letters.');
}

export async function changeDeadLetters(
  command: AdminCommand,
  action: 'replay' | 'remove',
  { id: ids, all }: FlagValues<typeof deadLetterFlags>,
): Promise<void> {
  const { admin, arn } = await selectedTarget(command);
  if (all === (ids !== undefined))
    throw new UsageError('Specify either --id or --all.', '`mts event dead-letter list` shows the IDs.');
  const { count, skipped, notFound, failures } = await admin
    .changeDeadLetters(action, arn, ids ?? 'all')
    .catch(failWith(`Unable to ${action} the dead letters.`));
  const done =
    action === 'replay' ? `Queued ${plural(count, 'event')} for delivery.` : `Deleted ${plural(count, 'event')}.`;
  const cause = action === 'replay' ? 'the queue is full, or the stored event is damaged or in use' : 'in use';
  const problems = [
    ...(notFound.length > 0 ? [`No dead letter was found with ID ${notFound.join(', ')}.`] : []),
    ...(skipped > 0 ? [`Skipped ${plural(skipped, 'event')}: ${cause}.`] : []),
    ...failures.map(failureText),
  ];
  if (problems.length > 0) throw new Failure([done, ...problems].join(' '));
  command.say({ status: 'success', [action === 'replay' ? 'replayed' : 'removed']: count }, done);
}

async function selectedTarget(
  command: AdminCommand,
): Promise<{ readonly admin: AdminTarget['admin']; readonly arn: string }> {
  const given = await command.given();
  const [text = '', arn = ''] = given;
  if (given[1] === '') throw new UsageError('The target is empty.', 'Omit it to select all targets.');
  const { admin, alias, path } = await command.target(text);
  if (path !== '')
    throw new UsageError(`Dead letters belong to targets, not to \`${path}\`.`, `Specify only \`${alias}\`.`);
  return { admin, arn };
}
