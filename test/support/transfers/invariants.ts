/** Compares the true state of the stores with the model, after a command has ended. */
import { readFileSync } from 'node:fs';
import { isLarge, prints } from './case.js';
import { excerptOf } from './command-line.js';
import { MANY, type Subject } from './model.js';
import type { Scene } from './scene.js';
import { Bucket, type Snapshot, type Version } from './stores.js';

type State = Buffer | undefined;

export const isSame = (a: State, b: State): boolean => a === b || (a !== undefined && b !== undefined && a.equals(b));

const isAmong = (state: State, states: readonly State[]): boolean => states.some((each) => isSame(state, each));

export interface Outcome {
  readonly hasSucceeded: boolean;
  /** Temporary files and multipart uploads may remain. */
  readonly mayResume: boolean;
  /** The versions in the source bucket before the first command. */
  readonly versions: readonly Version[];
}

/** Adds the violations to the scene's problems. Resolves to the state of the source. */
export async function checkInvariants(scene: Scene, outcome: Outcome): Promise<Snapshot> {
  const { spec, problems } = scene;
  const [source, target] = await Promise.all([scene.source.snapshot(), scene.target.snapshot()]);
  for (const subject of scene.subjects) {
    const [left, copy] = [source.get(subject.source), target.get(subject.target)];
    const found = [sourceProblem(scene, subject, left, copy, outcome), targetProblem(scene, subject, copy, outcome)];
    for (const problem of found) if (problem !== undefined) problems.push(`${problem} (${subject.name})`);
  }
  checkOtherNames(scene, 'source', source, false);
  checkOtherNames(scene, 'target', target, outcome.mayResume);
  if (prints(spec) && outcome.hasSucceeded) checkOutput(scene);
  if (spec.isVersioned) await checkVersions(scene, outcome.versions);
  if (scene.target instanceof Bucket && isLarge(spec) && !outcome.mayResume && !scene.exempt.has('open uploads')) {
    if ((await scene.target.openUploads(scene.largest.target)) > 0) problems.push('leak: a multipart upload is open');
  }
  checkHandles(scene);
  return source;
}

function sourceProblem(
  { spec }: Scene,
  subject: Subject,
  left: State,
  copy: State,
  { hasSucceeded }: Outcome,
): string | undefined {
  const { latest, rival } = subject;
  const removes = (spec.command === 'mv' || spec.command === 'rm') && subject.isSelected;
  if (!isSame(left, latest)) {
    if (left !== undefined) return 'loss: the source was modified';
    if (!removes) return 'loss: a source outside the selection was removed';
    const isKept = spec.command === 'rm' || isSame(copy, latest) || (rival !== undefined && isSame(copy, rival));
    return isKept ? undefined : `loss: the source was removed, and the target is ${describe(copy, subject)}`;
  }
  const remains = removes && hasSucceeded && left !== undefined && subject.visibleStates.length === 1;
  return remains ? 'wrong success: the source still exists' : undefined;
}

function targetProblem(
  { spec, cli }: Scene,
  subject: Subject,
  copy: State,
  { hasSucceeded }: Outcome,
): string | undefined {
  const { old, rival, states, visibleStates } = subject;
  if (!subject.isSelected || prints(spec) || spec.command === 'rm')
    return isSame(copy, old) ? undefined : `loss: a target outside the selection is ${describe(copy, subject)}`;
  // Only --remove propagates the absence of a source.
  const copiesOf = (all: readonly State[]): State[] => [
    ...all.map((state) => state ?? (spec.isRemoving ? undefined : old)),
    ...(rival === undefined ? [] : [rival]),
  ];
  if (!isAmong(copy, [old, ...copiesOf(states)])) return `loss: the target is ${describe(copy, subject)}`;
  // `mirror` leaves a source that keeps changing to its next run, and says so.
  if (
    spec.command === 'mirror' &&
    states.length > 3 &&
    cli.stderr.includes(`${subject.source}\` is left to the next run`)
  )
    return undefined;
  // The copy of a source that was deleted later may stay.
  const expected = copiesOf(visibleStates.includes(undefined) ? states : visibleStates);
  if (hasSucceeded && !isAmong(copy, expected)) return `wrong success: the target is ${describe(copy, subject)}`;
  return undefined;
}

export function describe(content: State, { old, states }: Subject): string {
  if (content === undefined) return 'missing';
  if (isSame(content, old)) return 'its old content';
  const index = states.findIndex((state) => isSame(state, content));
  if (index >= 0) return `state ${index + 1} of ${states.length}`;
  const matches = states.map((state) =>
    state === undefined ? 'deleted' : `${commonLength(state, content)} of ${state.length}`,
  );
  return `no state of the source: ${content.length} bytes, whose start matches ${matches.join(', ')}`;
}

function commonLength(a: Buffer, b: Buffer): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

function checkOtherNames(scene: Scene, side: 'source' | 'target', found: Snapshot, mayHaveMore: boolean): void {
  const bystanders = scene.bystanders[side];
  for (const [name, content] of bystanders)
    if (!isSame(found.get(name), content)) scene.problems.push(`loss: ${name} is missing or has the wrong content`);
  const expected = new Set([...bystanders.keys(), ...scene.subjects.map((subject) => subject[side])]);
  // --preserve stores the attributes of each directory in a folder object.
  const isDirectory = (name: string): boolean =>
    side === 'target' && scene.spec.flags.includes('--preserve') && name.endsWith('/') && found.get(name)?.length === 0;
  for (const name of found.keys())
    if (!expected.has(name) && !isDirectory(name) && !mayHaveMore)
      scene.problems.push(`leak: ${name} is left in the ${side}`);
}

/** Output cannot be taken back, so only that of a successful command has to be correct. */
function checkOutput(scene: Scene): void {
  const excerpt = excerptOf(scene);
  let rest = scene.outputPath === undefined ? scene.cli.stdout : readFileSync(scene.outputPath);
  for (const { name, visibleStates } of scene.subjects) {
    const candidates = visibleStates.flatMap((state) => (state === undefined ? [] : [excerpt.of(state)]));
    const match = candidates
      .sort((a, b) => b.length - a.length)
      .find((candidate) => candidate.equals(rest.subarray(0, candidate.length)));
    if (match === undefined) {
      const sizes = candidates.map((each) => `${commonLength(each, rest)} of ${each.length}`).join(', ');
      scene.problems.push(`wrong success: the output has ${rest.length} bytes, whose start matches ${sizes} (${name})`);
      return;
    }
    rest = rest.subarray(match.length);
  }
  if (rest.length > 0) scene.problems.push(`wrong success: the output has ${rest.length} bytes too many`);
}

/** No command here may remove a version. The target's versions show every state that it has had. */
async function checkVersions(scene: Scene, before: readonly Version[]): Promise<void> {
  const { source, target, subjects, problems } = scene;
  if (source instanceof Bucket) {
    const ids = new Set((await source.versions()).map(({ id }) => id));
    for (const { name, id } of before) if (!ids.has(id)) problems.push(`loss: a version of ${name} was removed`);
  }
  if (!(target instanceof Bucket) || scene.exempt.has('noncurrent versions')) return;
  for (const { name, content } of await target.versions()) {
    const subject = subjects.find((each) => each.target === name);
    if (subject !== undefined && !isAmong(content, [subject.old, subject.rival, ...subject.states]))
      problems.push(`loss: a version of ${name} is ${describe(content, subject)}`);
  }
}

/**
 * Checks for leaked connections and file descriptors. The kernel closes them when the process exits, so a leak shows
 * only as a peak that grows with the number of files.
 */
function checkHandles({ spec, proxies, peakOpenFiles, problems }: Scene): void {
  if (spec.size !== 'many') return;
  const connections = Math.max(0, ...proxies.map(({ peakConnections }) => peakConnections));
  if (connections > MANY * 0.6) problems.push(`leak: ${connections} connections were open at once`);
  if (peakOpenFiles > MANY * 0.6) problems.push(`leak: ${peakOpenFiles} files were open at once`);
}
