/** The steps that `drive offline|online` and `node cordon|uncordon` share: show the plan, confirm it, carry it out. */
import { Flags } from '@oclif/core';
import { sanitize, UsageError, type Confirmed } from '../../../shared/base/index.js';
import { loadCluster, type PlannedChange, type WantedChange } from '../../operations/index.js';
import { loadMaintenanceView } from '../../views/index.js';
import { needsYes, type Confirmation } from '../command/confirmation.js';
import { EXIT } from '../command/exit-codes.js';
import { Failure, failWith } from '../command/failure.js';
import { argument } from '../command/positionals.js';
import type { AdminCommand } from './admin-command.js';

export const DRIVE_NAME_HELP = 'HOST:/PATH, its URL, or a path that only one drive has';
export const driveArguments = { target: argument('ALIAS'), drive: argument(DRIVE_NAME_HELP) };
export const nodeArguments = { target: argument('ALIAS'), node: argument('HOST:PORT, or a host with only one node') };

export const planFlags = {
  'dry-run': Flags.boolean({ description: 'show the plan, and change nothing' }),
  yes: Flags.boolean({ char: 'y', description: 'skip the confirmation prompt' }),
};

type Caller = Pick<AdminCommand, 'target' | 'signal' | 'say'>;

/** Prints what the change will do. Throws if the server refuses the change. */
export async function showPlan(command: Caller, target: string, wanted: WantedChange): Promise<PlannedChange> {
  const [{ planChange }, view] = await Promise.all([loadCluster(), loadMaintenanceView()]);
  const { admin, path } = await command.target(target);
  if (path !== '') throw new UsageError(`\`${target}\` is not an alias.`, 'Name only the alias of the cluster.');
  const change = await planChange(admin, wanted, command.signal).catch(
    failWith(view.unableTo(wanted.action, wanted.name)),
  );
  const refusal = view.refusalText(change);
  if (refusal !== undefined) throw new Failure(view.unableTo(wanted.action, change.name), new Error(refusal));
  const { request, isUnchanged, sets } = change;
  command.say(
    { status: 'success', event: 'planned', ...request, isUnchanged, sets },
    linesOf(view.planSentences(change)),
  );
  return change;
}

/** Only a change that takes something out of service needs a confirmation. */
export async function confirmationOf(change: PlannedChange): Promise<Confirmation<PlannedChange>> {
  const { changeQuestion } = await loadMaintenanceView();
  const { request, isUnchanged } = change;
  const reducesTolerance = !isUnchanged && (request.action === 'offline' || request.action === 'cordon');
  return {
    question: reducesTolerance ? changeQuestion(change) : undefined,
    declined: 'Nothing was changed.',
    unasked: needsYes('Nothing was changed.'),
  };
}

export async function carryOut(command: Caller, target: string, change: Confirmed<PlannedChange>): Promise<void> {
  const [{ makeChange }, view] = await Promise.all([loadCluster(), loadMaintenanceView()]);
  const { admin, alias } = await command.target(target);
  const { request, name } = change;
  const result = await makeChange(admin, change, command.signal).catch(failWith(view.unableTo(request.action, name)));
  const isFailed = view.hasFailed(change, result);
  command.say(
    { status: isFailed ? 'error' : 'success', event: 'finished', ...request, ...result },
    linesOf(view.resultSentences(change, result, alias)),
  );
  if (isFailed) process.exitCode = EXIT.failed;
}

/** Joins the sentences and sanitizes them, because they contain names and reasons that the server supplied. */
const linesOf = (sentences: readonly string[]): string => sentences.map((text) => sanitize(text)).join('\n');
