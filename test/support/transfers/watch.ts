/** Changes the source of a running `mirror --watch` step by step, and waits for the target to follow. */
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEADLINE_MS } from './cli.js';
import { isOverwriting } from './command-line.js';
import { change } from './faults/changes.js';
import { describe, isSame } from './invariants.js';
import { Subject } from './model.js';
import type { Scene } from './scene.js';
import { Directory, type Snapshot } from './stores.js';

/**
 * A periodic comparison repairs a missed event after 30 s, and a plain time limit would measure speed. A change therefore
 * counts as missed when this many later files have arrived, each created a second after the arrival of the previous one.
 */
const OVERTAKING_FILES = 10;
/** How long a writer pauses, unless the mirror copies its incomplete file earlier. */
const WRITER_PAUSE_MS = 4000;

export async function followWatch(scene: Scene): Promise<void> {
  const { spec, random, source } = scene;
  const [, , tiny, small, medium] = scene.subjects as [Subject, Subject, Subject, Subject, Subject];
  const steps = [() => create(scene, 'new/deep/created.log'), () => create(scene, 'new/deep/second.log')];
  const more: (() => Promise<unknown>)[] = [];
  if (source instanceof Directory)
    more.push(...[false, true].map((isPreallocated) => () => writeSlowly(scene, source, isPreallocated)));
  if (spec.isRemoving) more.push(() => change(scene, small, 'delete'));
  if (isOverwriting(spec)) {
    more.push(
      () => change(scene, tiny, 'rewrite'),
      () => Promise.all([change(scene, medium, random.pick(['append', 'truncate'])), change(scene, tiny, 'replace')]),
    );
  }
  for (const step of [() => Promise.resolve(), ...steps, ...random.shuffled(more)]) {
    await step();
    if (!(await converges(scene))) break;
  }
  scene.cli.signal('SIGINT');
}

async function create(scene: Scene, name: string): Promise<Subject> {
  const subject = new Subject(name, scene.random.fork(name).bytes(2000));
  scene.subjects.push(subject);
  await scene.source.put(subject.source, subject.latest!);
  return subject;
}

/** Writes a new file in two steps through one descriptor, as a download or a database dump does. */
async function writeSlowly(scene: Scene, source: Directory, isPreallocated: boolean): Promise<void> {
  const content = scene.random.fork('dump').bytes(200_000);
  const subject = new Subject(isPreallocated ? 'image.iso' : 'dump.sql', Buffer.alloc(0));
  const half = content.subarray(0, 70_000);
  const first = isPreallocated ? Buffer.concat([half], content.length) : half;
  subject.states.push(first);
  scene.subjects.push(subject);
  const file = fs.openSync(source.argument(subject.source), 'w');
  await scene.cli.suspended(() => Promise.resolve(fs.writeSync(file, first)));
  const endMs = performance.now() + WRITER_PAUSE_MS;
  while (performance.now() < endMs && !(await peek(scene))?.has(subject.target)) await sleep(250);
  await sleep(1000);
  subject.states.push(content);
  await scene.cli.suspended(() => Promise.resolve(fs.writeSync(file, content, half.length, undefined, half.length)));
  fs.closeSync(file);
}

/** Undefined if an entry disappeared while the target was read. */
async function peek(scene: Scene): Promise<Snapshot | undefined> {
  try {
    return await scene.target.snapshot();
  } catch {
    return undefined;
  }
}

async function converges(scene: Scene): Promise<boolean> {
  const { spec, subjects, problems } = scene;
  const endMs = performance.now() + DEADLINE_MS;
  // After a failed request, only the next complete comparison has to repair the target.
  const overtakingMax = scene.rules.length === 0 ? OVERTAKING_FILES : Infinity;
  const markers: Subject[] = [];
  let nextMarkerMs = performance.now() + 2000;
  for (; ; await sleep(200)) {
    const target = await peek(scene);
    if (target === undefined) continue;
    const isBehind = ({ latest, target: name }: Subject): boolean =>
      (latest !== undefined || spec.isRemoving) && !isSame(target.get(name), latest);
    const behind = subjects.find(isBehind);
    if (behind === undefined) return true;
    const hasEnded = scene.cli.status !== undefined;
    if (hasEnded || markers.length > overtakingMax || performance.now() > endMs) {
      const state = describe(target.get(behind.target), behind);
      problems.push(`${hasEnded ? 'failure: the mirror ended' : 'missed change'}: ${behind.target} is ${state}`);
      return false;
    }
    if (markers.some(isBehind)) nextMarkerMs = performance.now() + 1000;
    else if (performance.now() > nextMarkerMs && overtakingMax < Infinity)
      markers.push(await create(scene, `marker-${subjects.length}`));
  }
}
