/** Runs the command of a case twice, and compares each run with the model. */
import { isDeepStrictEqual } from 'node:util';
import { withLimit } from '../../../src/shared/base/index.js';
import { runInProcess, type CommandOutput } from '../../support/clients/in-process.js';
import { Cli, DEADLINE_MS } from '../../support/transfers/cli.js';
import { until } from '../../support/wait.js';
import { ABSENT, eitherOf, expectation, isNamed, pathOf, type Expectation, type State, type Tree } from './model.js';
import { refusedOptions, type Case } from './options.js';
import { Scene } from './scene.js';
import { aliasesFor, proxyTo } from './servers.js';
import type { Snapshot } from './sides.js';

/** A broken invariant. `kind` is the same for all of its instances. */
export class Violation extends Error {
  constructor(
    readonly kind: string,
    details: string,
  ) {
    super(`${kind}: ${details}`);
  }
}

function require(isTrue: boolean, kind: string, details = ''): void {
  if (!isTrue) throw new Violation(kind, details);
}

type World = Readonly<Record<'source' | 'target' | 'backup', Snapshot>>;

const idAt = (tree: Tree, name: string): string => tree.get(name)?.id ?? ABSENT;
const idsOf = ({ versions }: Snapshot): Set<string> => new Set(versions.map(([, id]) => id));
const lacking = (wanted: Snapshot['versions'], found: Snapshot): string[] => {
  const present = new Set(found.versions.map(String));
  return wanted.filter((each) => !present.has(String(each))).map(([name]) => name);
};

/** Throws a Violation with the command line and its output. */
export async function runCase(spec: Case, port: number): Promise<void> {
  await using scene = new Scene(spec);
  await scene.open(port);
  await scene.fill();
  const run = new Run(scene);
  try {
    if (refusedOptions(spec).length > 0) return await run.refused();
    for (const round of [1, 2]) {
      if (round === 2 && scene.random.chance(0.75)) await scene.change(4);
      run.log.push(`run ${round}`);
      await (scene.has('watch') ? run.watching() : run.once(round));
    }
  } catch (error) {
    if (error instanceof Error) error.message += `\n${[`seed '${spec.seed}', ${spec.route}`, ...run.log].join('\n')}`;
    throw error;
  }
}

class Run {
  readonly log: string[] = [];

  constructor(private readonly scene: Scene) {}

  async refused(): Promise<void> {
    const before = await this.#world();
    const { code, stderr } = await this.#mts([]);
    const isExplained = refusedOptions(this.scene.spec).some((name) =>
      stderr.replace('version ID', 'version-id').includes(name),
    );
    require(code === 1 && isExplained, 'a combination is not refused with a reason');
    require(isDeepStrictEqual(await this.#world(), before), 'a refused command changes something');
  }

  /** One of the two runs of a case may meet changes or a denial, which a dry run cannot foresee. */
  async once(round: number): Promise<void> {
    const { scene } = this;
    const before = await this.#world();
    const state = await this.#state(before);
    const canInterfere = scene.spec.route !== 'local' && !scene.has('versions');
    const [isDue, isChanging] = [scene.random.chance(0.25), scene.random.chance(0.7)];
    const needsFailure = round === 1 && (scene.has('ignore-errors') || scene.has('skip-errors'));
    if (canInterfere && (needsFailure || (isDue && !isChanging))) return this.#denying(before, state);
    if (canInterfere && isDue && scene.spec.route !== 'rollback') return this.#changing(before, state);

    const dry = await this.#mts(['--json', '--dry-run']);
    require(isDeepStrictEqual(await this.#world(), before), 'a dry run changes something');
    const real = await this.#mts(['--json']);
    const after = await this.#world();
    if (scene.has('versions')) this.#judgeVersions(before, after, real.code);
    else this.#judge(expectation(scene.spec, scene, state), before, after, real.code);
    if (scene.source !== scene.target) require(isDeepStrictEqual(after.source, before.source), 'the source changes');
    this.#judgePrediction(dry, real, before.target.files, after.target.files);
  }

  /** The watch must catch up with the source, then with its changes, and end at Ctrl-C. */
  async watching(): Promise<void> {
    const { scene } = this;
    const before = await this.#world();
    const expectations = [expectation(scene.spec, scene, await this.#state(before))];
    const cli = this.#spawn(scene.words, scene.port);
    const settle = async (): Promise<void> => {
      let open: string[] = [];
      const isSettled = async (): Promise<boolean> => {
        const state = await this.#state(await this.#world());
        const expected = expectation(scene.spec, scene, state);
        expectations.push(expected);
        open = [...expected.rules].flatMap(([name, { isCertain }]) => (isCertain ? [name] : []));
        return open.length === 0 || cli.status !== undefined;
      };
      await until(isSettled, '', { limitMs: DEADLINE_MS }).catch(() => undefined);
      require(open.length === 0, 'a watch does not catch up', open.join(', '));
    };
    try {
      await settle();
      await scene.change(3);
      const changed = await this.#state({ ...(await this.#world()), target: before.target });
      expectations.push(expectation(scene.spec, scene, changed));
      await settle();
    } finally {
      cli.signal('SIGINT');
      await cli.ended;
      this.log.push(String(cli), String(cli.stdout));
    }
    require(!cli.hasHung, 'a command does not end');
    const { rules } = eitherOf(...expectations);
    const after = await this.#world();
    // Ctrl-C may interrupt a download.
    const files = new Map([...after.target.files].filter(([name]) => !name.endsWith('.part.mts')));
    this.#judgeLosses(rules, before, { ...after, target: { ...after.target, files } });
  }

  async #denying(before: World, state: State): Promise<void> {
    const { scene } = this;
    const denied = this.#someCopy(state);
    await using proxy = await proxyTo(scene.port, (path) => Promise.resolve(!path.endsWith(`/${denied}`)));
    this.log.push(`the server denies ${denied}`);
    const { code } = await this.#mts([], proxy.port);
    this.#judge(expectation(scene.spec, scene, { ...state, denied }), before, await this.#world(), code);
  }

  /** While the first transfer waits, a file that is yet to be copied vanishes, or appears in the target. */
  async #changing(before: World, state: State): Promise<void> {
    const { scene } = this;
    const { spec } = scene;
    const name = this.#someCopy(state);
    const mayAppear = name !== undefined && !state.target.has(name) && name === pathOf(name) && !scene.has('update');
    const appears = scene.random.chance(0.4) && mayAppear;
    let change: Promise<unknown> | undefined;
    const interfere = async (): Promise<void> => {
      if (appears) await scene.putForeign(name);
      else if (name !== undefined && !name.includes('link')) await scene.remove(name);
      this.log.push(`during the run, ${name} ${appears ? 'appears in the target' : 'vanishes'}`);
      if (appears) target = (await scene.target.snapshot()).files;
      else await scene.change(2);
    };
    let { target } = state;
    await using proxy = await proxyTo(scene.port, () => (change ??= interfere()).then(() => true));
    const { code } = await this.#mts(['--max-workers', '1'], proxy.port);
    await change;
    const after = await this.#world();
    const source = await scene.view(after.source);
    const last = expectation(spec, scene, { ...state, source, target });
    const { rules, excuses } = eitherOf(expectation(spec, scene, state), last);
    const changed = [...state.source].filter(([each, { id }]) => idAt(source, each) !== id);
    const own = new Map([...rules].map(([each, rule]) => [each, { ...rule, isCertain: false }]));
    const allow = (each: string, id: string): void => {
      const rule = own.get(each)!;
      own.set(each, { ...rule, allowed: new Set([...rule.allowed, id]), wanted: undefined });
    };
    for (const [each, { id }] of changed) {
      // A file that changes after the listing has selected it may be copied with its later content.
      if (source.has(each) && rules.get(each)?.allowed.has(id) === true) allow(each, idAt(source, each));
      // A listing can miss both names of a file that is being renamed.
      if (scene.has('remove') && isNamed(spec, scene, each))
        for (const [extra, entry] of target)
          if (!source.has(extra) && (extra === each || entry.id === id)) allow(extra, ABSENT);
    }
    // A name that has changed during the run may be left to the next run.
    if (appears && change !== undefined)
      own.set(name, { ...last.rules.get(name)!, isCertain: false, wanted: undefined });
    const isExcused = spec.command === 'cp' && changed.length > 0;
    this.#judge({ rules: own, excuses: isExcused ? ['a file has vanished'] : excuses }, before, after, code);
  }

  #someCopy(state: State): string | undefined {
    const { rules } = expectation(this.scene.spec, this.scene, state);
    const copies = [...rules]
      .filter(([, { wanted, isCertain }]) => isCertain && wanted !== ABSENT)
      .map(([name]) => name);
    return copies.length === 0 ? undefined : this.scene.random.pick(copies.sort());
  }

  #judge({ rules, excuses }: Expectation, before: World, after: World, code: number | null): void {
    this.#judgeLosses(rules, before, after);
    for (const [name, { wanted, isCertain, reason }] of rules) {
      if (wanted === undefined || idAt(after.target.files, name) === wanted) continue;
      require(code !== 0, 'exit code 0, but the target does not match', `${name} (${reason})`);
      require(!isCertain, 'a failure holds back other names', `${name} (${reason})`);
    }
    require(code === 0 || (code === 1 && excuses.length > 0), 'a job fails although nothing is at risk');
  }

  #judgeLosses(rules: Expectation['rules'], before: World, after: World): void {
    const { scene } = this;
    const backups = idsOf(after.backup);
    for (const name of new Set([...before.target.files.keys(), ...after.target.files.keys(), ...rules.keys()])) {
      const [earlier, id] = [idAt(before.target.files, name), idAt(after.target.files, name)];
      const { allowed = new Set([earlier]), reason = 'not in the source' } = rules.get(name) ?? {};
      // The backups of a whole server are in one of its buckets.
      if (name.startsWith('media/backup/')) continue;
      // mirror --watch completes a target that holds only the first bytes of its source, which includes an empty
      // target.
      if (scene.has('watch') && before.target.files.get(name)?.size === 0 && id !== ABSENT) continue;
      const kind = id === ABSENT ? 'removed' : earlier === ABSENT ? 'created' : 'replaced';
      require(allowed.has(id), `a name is ${kind} against the options`, `${name} (${reason})`);
      if (scene.has('backup-dir') && earlier !== ABSENT && earlier !== id)
        require(backups.has(earlier), 'a backup is missing', name);
    }
    const overwritten = lacking(before.backup.versions, after.backup);
    require(overwritten.length === 0, 'a backup is overwritten', overwritten.join(', '));
    const lost = scene.spec.route === 'rollback' ? lacking(before.target.versions, after.target) : [];
    require(lost.length === 0, 'a version is lost', lost.join(', '));
  }

  /** --versions adds the missing versions. A key that the target has written itself is made current by --overwrite. */
  #judgeVersions(before: World, after: World, code: number | null): void {
    const { scene } = this;
    const isSelected = (name: string): boolean => isNamed(scene.spec, scene, name);
    const lost = lacking(before.target.versions, after.target);
    require(lost.length === 0, 'a version is lost', lost.join(', '));
    const added = lacking(after.target.versions, before.target).filter((name) => !isSelected(name));
    require(added.length === 0, 'a name is created against the options', added.join(', '));
    const names = [...before.source.changedMs.keys()].filter(isSelected);
    const isShared = (name: string): boolean =>
      after.target.versions.some(([each, id]) => each === name && scene.isForeign(name, id));
    const unequal = names.filter((name) => idAt(before.source.files, name) !== idAt(after.target.files, name));
    const wrong = [...lacking(before.source.versions, after.target).filter(isSelected), ...unequal];
    require(code !== 0 || wrong.length === 0, 'exit code 0, but the target does not match', wrong.join(', '));
    require(code === 0 || names.length === 0 || unequal.some(isShared), 'a run fails without a cause');
  }

  #judgePrediction(dry: CommandOutput, real: CommandOutput, before: Tree, after: Tree): void {
    const kind = 'the dry run does not predict the run';
    require(dry.code === real.code, kind, 'another exit code');
    const [planned, done] = [this.#steps(dry), this.#steps(real)];
    if (real.code === 0) {
      const differing = [...planned, ...done].filter((step) => planned.has(step) !== done.has(step));
      require(differing.length === 0, kind, differing.join(', '));
    }
    const kept = new Set([...after.keys()].map(pathOf));
    for (const name of new Set([...before.keys(), ...after.keys()])) {
      if (name.startsWith('media/backup/')) continue;
      const step = `${after.has(name) || this.scene.has('versions') ? 'copy' : 'remove'} ${pathOf(name)}`;
      if (idAt(before, name) !== idAt(after, name)) require(planned.has(step), kind, `it lacks: ${step}`);
      if (planned.has(`remove ${pathOf(name)}`)) require(!kept.has(pathOf(name)), kind, `${name} is not removed`);
    }
  }

  #steps({ stdout }: CommandOutput): Set<string> {
    const lines = stdout.split('\n').filter((line) => line !== '');
    const steps = lines.map((line) => JSON.parse(line) as { status?: string; source?: string; target?: string });
    return new Set(
      steps.flatMap(({ status, source, target = '' }) => {
        const name = pathOf(target.slice(this.scene.target.argument.length));
        // A run names each bucket, and its dry run only the new ones.
        if (status !== 'success' || ['', 'docs', 'media'].includes(name)) return [];
        return [`${source === '' ? 'remove' : 'copy'} ${name}`];
      }),
    );
  }

  async #world(): Promise<World> {
    const { scene } = this;
    const [source, target] = [await scene.source.snapshot(), await scene.target.snapshot()];
    const none = { files: new Map(), folders: [], versions: [], changedMs: new Map() };
    return { source, target, backup: scene.has('backup-dir') ? await scene.backup.snapshot() : none };
  }

  async #state({ source, target }: World): Promise<State> {
    this.scene.start = target;
    return {
      source: await this.scene.view(source),
      target: target.files,
      folders: target.folders,
      isDangerous: this.scene.words.includes('--dangerous'),
    };
  }

  #environment(port: number): Record<string, string> {
    return { ...aliasesFor(port), MTS_CONFIG_DIR: this.scene.path('config') };
  }

  #spawn(args: readonly string[], port: number): Cli {
    return new Cli({ args, env: { ...this.#environment(port), HOME: this.scene.path('') } });
  }

  async #mts(flags: readonly string[], port = this.scene.port): Promise<CommandOutput> {
    const [command = '', ...rest] = this.scene.words;
    const words = [command, ...flags, ...rest];
    const run = async (): Promise<CommandOutput> => {
      const settings = { home: this.scene.path(''), runsTransfers: true };
      // Run --watch in a child process, because it would never end if it is wrongly accepted.
      const output = this.scene.has('watch') ? undefined : await runInProcess(words, this.#environment(port), settings);
      if (output !== undefined) return output;
      const cli = this.#spawn(words, port);
      await cli.ended;
      return { code: cli.child.exitCode, stdout: String(cli.stdout), stderr: cli.stderr };
    };
    let output: CommandOutput | undefined;
    await withLimit(
      run().then((result) => (output = result)),
      DEADLINE_MS,
    );
    this.log.push(`mts ${words.join(' ')}`.replaceAll(this.scene.path(''), '.'));
    if (output === undefined) throw new Violation('a command does not end', '');
    const text = (output.stdout + output.stderr).replaceAll(this.scene.path(''), '.').replace(/,"size":.*/g, '');
    this.log.push(`${text.slice(-2500)}exit code ${output.code}`);
    require(output.code !== 0 || !text.includes('<ERROR>'), 'a successful run prints an error');
    const advised = [...text.matchAll(/\b(?:[Aa]dd|[Uu]se|or) `?(--[\w-]+)(?![\w-]| ')/g)].map(([, flag]) => flag!);
    require(!advised.some((flag) => words.includes(flag)), 'the advice names a flag that is given');
    return output;
  }
}
