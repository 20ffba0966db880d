/**
 * `mts/drive/offline` and `online`, `mts/node/cordon` and `uncordon`. A cordoned node is one that an operator is about
 * to stop: it fails its readiness probe, so that load balancers drain it.
 *
 * The nodes share a maintenance state, with one entry for each offline drive and cordoned node. Its generation is a
 * counter: of two states, the nodes keep the entries of the one with the higher generation.
 */
import { StorageError } from '../../../shared/base/index.js';
import { isSameSubject, type MaintenanceEntry, type MaintenanceSubject } from '../../../shared/format/index.js';
import {
  decideCordon,
  decideOffline,
  DEFAULT_CORDON_MS,
  LONGEST_CORDON_MS,
  toleranceAfter,
  type MaintenancePlan,
  type MaintenanceResult,
  type Obstacle,
} from '../../../shared/health/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { wireCordon } from '../drive-json.js';
import { AdminError, invalidArgument } from '../errors.js';
import type { MaintenanceNodes, MaintenanceStep, NodeOutcome } from '../maintenance-nodes.js';
import { hostOf } from '../node-report.js';
import { lockMaintenance } from './service.js';

type Kind = MaintenanceSubject['kind'];

/** Takes a drive offline or cordons a node. */
async function takeOut(kind: Kind, context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { maintenance, deployment, clock } = context;
  const { view } = maintenance;
  const subject = subjectOf(kind, context, request);
  const forMs = kind === 'node' ? cordonMs(request) : undefined;
  if (isDryRun(request)) return { json: await planTakingOut(context, subject) };
  const lock = await lockMaintenance(context);
  try {
    const plan = await planTakingOut(context, subject);
    if (plan.obstacles.length > 0)
      throw new AdminError('XMinioAdminMaintenanceRefused', plan.obstacles.map(({ reason }) => reason).join('; '));
    const apply = stepFor('apply', subject);
    if (plan.isUnchanged && kind === 'drive') request.note('unrecorded');
    if (plan.isUnchanged && kind === 'drive')
      return { json: resultOf(plan, await maintenance.exchange(apply), 'files') };

    // First raise the generation on a majority of the nodes, without the new entry. The next step, which adds the
    // entry, may be interrupted and leave the entry only on a node that then goes down. Because of this first step, the
    // state of every later command has a higher generation than that node's, so the stale entry does not take effect
    // when the node returns.
    const before = view.stateOf(deployment.id);
    const kept = before.entries.filter((entry) => isInLayout(context, entry));
    view.adopt([{ ...before, generation: before.generation + 1, entries: kept }]);
    requireStored(await maintenance.exchange(stepFor('save', subject)));
    await lock.check();
    request.confirm();

    const [generation, sinceMs] = [before.generation + 2, Math.round(clock.now())];
    const until = forMs === undefined ? {} : { untilMs: sinceMs + forMs };
    const entry: MaintenanceEntry = { ...subject, generation, by: request.who.user, sinceMs, ...until };
    const entries = [...kept.filter((other) => !isSameSubject(other, subject)), entry];
    view.adopt([{ ...before, generation, entries }]);
    const outcomes = await maintenance.exchange(apply);
    try {
      requireStored(outcomes);
    } catch (error) {
      // The entry was not stored safely, so withdraw it if it is new. Otherwise the next command might not see the
      // entry, and take another drive of the same erasure set out of service.
      if (!plan.isUnchanged) view.end(subject);
      await maintenance.exchange(stepFor('save', subject));
      throw error;
    }
    if (view.entryOf(subject)?.generation !== generation)
      throw new AdminError('XMinioAdminMaintenanceRefused', `another command changed ${subject.name} at the same time`);
    if (kind === 'node') request.note({ until: wireCordon(entry).until });
    const result = resultOf(plan, outcomes, kind === 'drive' ? 'files' : undefined);
    return { json: { ...result, ...(kind === 'node' && { cordon: wireCordon(entry) }) } };
  } finally {
    lock.release();
  }
}

async function planTakingOut(context: AdminContext, subject: MaintenanceSubject): Promise<MaintenancePlan> {
  const { maintenance, health } = context;
  const { kind, name } = subject;
  const outcomes = await maintenance.exchange({ step: 'read' });
  const facts = await health.gatherNow(kind === 'drive' ? name : undefined);
  const isUnchanged = maintenance.view.entryOf(subject) !== undefined;
  const ofNodes = nodeObstacles(outcomes);
  const ofRule = (): readonly Obstacle[] =>
    kind === 'drive' ? decideOffline(facts, name, hostOf(name) ?? health.self) : decideCordon(facts, name);
  const obstacles = ofNodes.length > 0 ? ofNodes : isUnchanged ? [] : ofRule();
  return { obstacles, isUnchanged, sets: toleranceAfter(facts, name, 'out') };
}

/**
 * The reasons to refuse the command that follow from the nodes' responses. Every running node must run a release that
 * obeys the maintenance state. A majority of the nodes must have reported their maintenance state, or this node could
 * miss an entry.
 */
function nodeObstacles(outcomes: readonly NodeOutcome[]): Obstacle[] {
  return outcomes.flatMap(({ node, failure }): Obstacle | [] => {
    if (failure?.kind === 'old')
      return { kind: 'release', reason: `${node} runs an older release, which would ignore this` };
    if (failure?.kind === 'silent')
      return { kind: 'unknown', reason: `${node} is running but did not report its release (${failure.reason})` };
    return failure === undefined || hasMajority(outcomes) ? [] : { kind: 'node', reason: `${node} is not online` };
  });
}

const hasMajority = (outcomes: readonly NodeOutcome[]): boolean =>
  2 * outcomes.filter(({ failure }) => failure === undefined).length > outcomes.length;

function requireStored(outcomes: readonly NodeOutcome[]): void {
  if (hasMajority(outcomes) && outcomes.some(({ isSaved }) => isSaved === true)) return;
  const cause = hasMajority(outcomes) ? 'no other drive could store the change' : 'too few nodes confirmed the change';
  throw new StorageError('write-quorum', `Nothing was taken out of service: ${cause}. Run \`mts cluster status\`.`);
}

/** Brings a drive online or uncordons a node. Unlike `takeOut`, it takes no lock and needs no quorum. */
async function bringBack(kind: Kind, context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { maintenance, health } = context;
  const subject = subjectOf(kind, context, request);
  if (!isDryRun(request)) {
    const result = await endMaintenance(maintenance, subject, false);
    if (result.isUnchanged) request.note('unrecorded');
    return { json: { ...result, sets: toleranceAfter(await health.gatherNow(), subject.name, 'back') } };
  }
  const [plan, facts] = await Promise.all([endMaintenance(maintenance, subject, true), health.gatherNow()]);
  return { json: { ...plan, sets: toleranceAfter(facts, subject.name, 'back') } };
}

/**
 * Removes the subject's entry from the maintenance state. This is also called on a node that is still waiting for its
 * drives at start-up and knows no erasure sets yet, so the result's `sets` is empty.
 */
export async function endMaintenance(
  maintenance: MaintenanceNodes,
  subject: MaintenanceSubject,
  isOnlyPlanned: boolean,
): Promise<MaintenancePlan | MaintenanceResult> {
  await maintenance.exchange({ step: 'read' });
  const plan = { obstacles: [], isUnchanged: maintenance.view.entryOf(subject) === undefined, sets: [] };
  if (isOnlyPlanned) return plan;
  maintenance.view.end(subject);
  const outcomes = await maintenance.exchange(stepFor('apply', subject));
  return resultOf(plan, outcomes, subject.kind === 'drive' ? 'found' : undefined);
}

function resultOf(
  plan: MaintenancePlan,
  outcomes: readonly NodeOutcome[],
  detail: 'files' | 'found' | undefined,
): MaintenanceResult {
  const files = outcomes.find((outcome) => outcome.files !== undefined)?.files ?? 'unknown';
  const found = outcomes.find((outcome) => outcome.found !== undefined)?.found ?? { disk: 'unknown', remark: '' };
  return {
    ...plan,
    unconfirmed: outcomes.flatMap(({ node, failure }) =>
      failure === undefined ? [] : { node, reason: failure.reason },
    ),
    ...(detail === 'files' && { files }),
    ...(detail === 'found' && { found }),
  };
}

const stepFor = (step: MaintenanceStep['step'], { kind, name }: MaintenanceSubject): MaintenanceStep => ({
  step,
  drive: kind === 'drive' ? name : undefined,
});

function subjectOf(kind: Kind, context: AdminContext, { query, message }: AdminRequest): MaintenanceSubject {
  const given = query.get(kind) ?? '';
  // The `info` call names a single-node server by the request's Host header, so accept that name for this node.
  const isSelf = kind === 'node' && !context.nodes.isDistributed && given === message.headers.host;
  const subject = { kind, name: isSelf ? context.nodes.self : given };
  if (!isInLayout(context, subject)) throw invalidArgument(`The cluster has no ${kind} "${given.slice(0, 300)}".`);
  return subject;
}

function isInLayout({ maintenance, nodes }: AdminContext, { kind, name }: MaintenanceSubject): boolean {
  return maintenance.drives.some((drive) => (kind === 'drive' ? drive : (hostOf(drive) ?? nodes.self)) === name);
}

function cordonMs({ query }: AdminRequest): number {
  const text = query.get('forMs') ?? String(DEFAULT_CORDON_MS);
  if (!/^[1-9]\d{0,14}$/.test(text) || Number(text) > LONGEST_CORDON_MS)
    throw invalidArgument(`forMs must be a number of milliseconds from 1 to ${LONGEST_CORDON_MS}, which is 30 days.`);
  return Number(text);
}

/** Reads the parameter `dry-run`. As a side effect, keeps a dry run out of the cluster's event history. */
function isDryRun({ query, note }: AdminRequest): boolean {
  const text = query.get('dry-run') ?? 'false';
  if (text !== 'true' && text !== 'false') throw invalidArgument('dry-run must be true or false.');
  if (text === 'true') note('unrecorded');
  return text === 'true';
}

const row = (kind: Kind, action: string, name: string, handler: typeof takeOut) => ({
  method: 'POST',
  path: `mts/${kind}/${action}`,
  name,
  needs: ['ServiceStop'],
  call: (context: AdminContext, request: AdminRequest) => handler(kind, context, request),
});

export const MAINTENANCE_CALLS = [
  row('drive', 'offline', 'DriveOffline', takeOut),
  row('drive', 'online', 'DriveOnline', bringBack),
  row('node', 'cordon', 'CordonNode', takeOut),
  row('node', 'uncordon', 'UncordonNode', bringBack),
];
