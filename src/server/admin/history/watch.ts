/**
 * Runs the three loops that find problems for the event history: of this node's drives, of its connections, and of the
 * whole cluster. They are separate, so that a hung drive or node delays only one of them.
 */
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { errorMessage, scheduleAligned, withLimit } from '../../../shared/base/index.js';
import type { History } from '../../history/index.js';
import type { Cluster } from '../all-nodes.js';
import type { AdminContext } from '../context.js';
import { ConnectionWatch } from './connection-watch.js';
import { DriveWatch } from './drive-watch.js';
import { Gossip, type Evaluation } from './gossip.js';
import { OpenProblems } from './open-problems.js';
import { evaluateCluster } from './evaluation.js';

const LOOK_MS = 1000;
/** The cluster is evaluated at the long interval, and at the short one while drives or nodes come and go. */
const EVALUATION_MS = 60_000;
const CHANGED_EVALUATION_MS = 5000;
const CLOSE_MS = 500;

/** Starts the loops, and returns a function that stops them. */
export function watchProblems(context: AdminContext, history: History, cluster: Cluster): () => Promise<void> {
  const { clock, nodes, log, statuses } = context;
  const problems = new OpenProblems(history);
  const accept = ({ findings, silent, sample }: Evaluation): void => {
    problems.update(
      'cluster',
      findings.map((facts) => ({ facts })),
      ({ node, check }) => (check === 'versions' ? silent.length > 0 : node !== undefined && silent.includes(node)),
    );
    if (sample !== undefined) history.sample(sample);
  };
  const gossip = new Gossip(nodes.self, cluster, problems, accept);
  const drives = new DriveWatch(context, history, problems);
  const connections = new ConnectionWatch({ self: nodes.self, clock }, history, problems, gossip);

  let evaluated = { states: '', atMs: clock.monotonicMs() };
  const evaluate = async (signal: AbortSignal): Promise<void> => {
    // Read the time before any early return. The history detects a jump of this node's clock only when its time is
    // read.
    const nowMs = history.now();
    const ageMs = clock.monotonicMs() - evaluated.atMs;
    if (ageMs < CHANGED_EVALUATION_MS) return;
    if (gossip.evaluator !== nodes.self || connections.isCutOff) return void (evaluated.states = '');
    const states = [
      ...statuses().map(({ isOnline }) => isOnline),
      ...gossip.peers.map((peer) => peer.processId),
    ].join();
    if (states === evaluated.states && ageMs < EVALUATION_MS) return;
    evaluated = { states, atMs: clock.monotonicMs() };
    const evaluation = await evaluateCluster(context, nowMs);
    // Discard the evaluation if most nodes did not report, because this node may be the one that is losing its
    // connections.
    if (signal.aborted || 2 * evaluation.silent.length > gossip.peers.length + 1) return;
    accept(evaluation);
    await gossip.exchange([], evaluation);
  };

  let reported = '';
  const report = (error: unknown): void => {
    const reason = errorMessage(error);
    if (reason !== reported) log.warn('the health checks for the history failed, and are repeated', { reason });
    reported = reason;
  };
  const rounds = [() => drives.look(), () => connections.look(), evaluate];
  const tasks = rounds.map((round) => new PeriodicTask(scheduleAligned, LOOK_MS, round, report));
  for (const task of tasks) task.start();
  return () => withLimit(Promise.all(tasks.map((task) => task.close())), CLOSE_MS);
}
