/** Runs one case: the command under its fault, the checks, and after a failure the same command without the fault. */
import { isLarge, type Case } from './case.js';
import type { Cli } from './cli.js';
import { argumentsOf } from './command-line.js';
import { checkInvariants } from './invariants.js';
import type { Subject } from './model.js';
import { Scene } from './scene.js';
import { Bucket } from './stores.js';
import { followWatch } from './watch.js';

export interface Result {
  readonly problems: readonly string[];
  /** False if the command never reached the point of the fault. */
  readonly hasStruck: boolean;
  readonly commands: readonly string[];
  readonly requests: readonly string[];
}

export async function runCase(spec: Case, ports: readonly [number, number], directory: string): Promise<Result> {
  const scene = new Scene(spec, directory);
  try {
    await scene.build(ports);
    scene.mayResume = isLarge(spec);
    await spec.fault.arm(scene);
    await play(scene);
  } catch (error) {
    scene.problems.push(`test error: ${(error as Error).stack} ${String((error as Error).cause)}`);
  } finally {
    await scene.destroy();
  }
  const { problems, hasStruck, processes, proxies } = scene;
  return { problems, hasStruck, commands: processes.map(String), requests: proxies.flatMap(({ log }) => log) };
}

async function play(scene: Scene): Promise<void> {
  const { spec, problems } = scene;
  const versions = spec.isVersioned && scene.source instanceof Bucket ? await scene.source.versions() : [];
  const { mustSucceed } = spec.fault;
  let remaining = scene.subjects.filter(({ latest }) => latest !== undefined);
  for (let run = 1; ; run++) {
    await execute(scene, remaining, run === 1);
    const hasSucceeded = scene.cli.status === 0 && spec.command !== 'watch';
    if (!hasSucceeded && scene.mayRefuse) for (const subject of scene.subjects) subject.isSelected = false;
    const source = await checkInvariants(scene, {
      hasSucceeded,
      mayResume: !hasSucceeded && scene.mayResume,
      versions,
    });
    if (scene.processes.some(({ hasHung }) => hasHung)) problems.push('hang: a command did not end');
    if (hasSucceeded || problems.length > 0 || scene.mayRefuse || spec.command === 'watch') return;
    if (run === 1 && (typeof mustSucceed === 'boolean' ? mustSucceed : mustSucceed(spec)))
      return void problems.push('failure: the command should have succeeded');
    if (run > (scene.exempt.has('first repetition') ? 2 : 1))
      return void problems.push('failure: the command failed again without the fault');
    scene.rules = [];
    scene.outputPath = scene.duringInput = undefined;
    if (run === 1) await scene.repair?.();
    remaining = remaining.filter((subject) => source.has(subject.source));
    if (!remaining.some(({ isSelected }) => isSelected)) return;
    for (const subject of scene.subjects) subject.firstVisible = subject.states.length - 1;
  }
}

async function execute(scene: Scene, subjects: readonly Subject[], hasFault: boolean): Promise<void> {
  const args = argumentsOf(scene, subjects);
  const cli = hasFault ? scene.start([...args, ...scene.flags], scene.launch) : scene.start(args);
  scene.cli = cli;
  await Promise.all([
    cli.ended,
    feed(scene, cli),
    hasFault && scene.alongside?.(),
    scene.spec.command === 'watch' && followWatch(scene),
  ]);
  await Promise.all(scene.processes.map(({ ended }) => ended));
  await scene.settle();
}

async function feed(scene: Scene, cli: Cli): Promise<void> {
  const stdin = cli.child.stdin!;
  const input = scene.spec.command === 'pipe' ? scene.largest.latest! : Buffer.alloc(0);
  const middle = Math.floor(input.length * 0.7);
  if (middle > 0) await new Promise((resolve) => stdin.write(input.subarray(0, middle), resolve));
  await scene.duringInput?.();
  stdin.end(input.subarray(middle));
}
