// @module-tag long
/**
 * Edits, reverts, restarts, `mts apply` and changes by hand. Each start is compared with `mts apply` on a copy of the
 * drive, which gets the file without the parts that the model declines. After each step, requests succeed exactly if the
 * model allows them. MTS_TEST_SEED sets the first seed, and MTS_TEST_SEEDS their number.
 */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../../src/server/main/start-server.js';
import { request } from '../../support/clients/requester.js';
import { mtsOn } from '../../support/clients/run-doctor.js';
import { temporaryFolder } from '../../support/folders.js';
import { normal } from '../../support/models/provisioning/files.js';
import { ACCOUNTS, FACTS, fileOf, FLAWS, KEY, Model, PREFIXES } from '../../support/models/provisioning/startup.js';
import { readingPolicy, type Content } from '../../support/models/provisioning/startup.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['MTS_TEST_SEEDS'] ?? scaled(1, 40)) },
  (_, index) => FIRST_SEED + index,
);
const STEPS = scaled(16, 60);
const ROOT = { accessKey: 'minioadmin', secretKey: 'minioadmin' };
const DAYS = [30, 90, 365];

class History implements AsyncDisposable {
  readonly #model = new Model();
  readonly #folder = temporaryFolder('provisioning');
  readonly #drive = join(String(this.#folder), 'drive');
  readonly #files: Content[] = [];
  readonly #steps: string[] = [];
  #server: RunningServer | undefined;
  #secrets = 0;

  constructor(private readonly random: Random) {}

  /** On empty drives, a start applies everything, including anonymous access and expiration. */
  async begin(): Promise<void> {
    const first: Content = {
      facts: new Set(FACTS.filter((fact) => this.random.chance(fact.endsWith('enabled') ? 0.9 : 0.5))),
      secrets: new Map(ACCOUNTS.map((name) => [name, this.#newSecret()])),
      days: new Map(PREFIXES.slice(1).map((prefix) => [prefix, this.random.pick(DAYS)])),
      flaws: new Set(),
      tag: 'first',
    };
    this.#files.push(first);
    this.#steps.push(`start with ${this.#describe(first)}`);
    this.#server = await startServer({ drives: [this.#drive], apply: this.#save('startup.json', fileOf(first)) });
    this.#model.apply(first);
    for (const prefix of PREFIXES)
      await request(this.#server.port, { ...ROOT, method: 'PUT', target: `/data/${prefix}/key`, timeMs: Date.now() });
    await this.#check();
  }

  async step(): Promise<void> {
    const { random } = this;
    const anyFile = (): Content =>
      random.pick([this.#edit, this.#edit, () => random.pick(this.#files), () => this.#files.at(-1)!])();
    const kind = random.pick(['start', 'start', 'start', 'hand', 'hand', 'hand', 'apply']);
    if (kind === 'start') await this.#start(anyFile());
    else if (kind === 'hand') await this.#byHand();
    else await this.#apply({ ...anyFile(), flaws: new Set() });
    await this.#check();
  }

  readonly #edit = (): Content => {
    const { random } = this;
    const last = this.#files.at(-1)!;
    const [facts, secrets, days] = [new Set(last.facts), new Map(last.secrets), new Map(last.days)];
    for (const fact of random.shuffled(FACTS).slice(0, random.between(0, 4))) if (!facts.delete(fact)) facts.add(fact);
    const account = random.pick(ACCOUNTS);
    if (random.chance(0.4)) secrets.set(account, this.#newSecret());
    else if (account !== 'ann' && random.chance(0.3)) secrets.delete(account);
    for (const prefix of PREFIXES)
      if (random.chance(0.3)) days.set(prefix, random.pick(DAYS));
      else if (random.chance(0.1)) days.delete(prefix);
    const flaws = new Set(FLAWS.filter(() => random.chance(0.12)));
    this.#files.push({ facts, secrets, days, flaws, tag: `edit${this.#files.length}` });
    return this.#files.at(-1)!;
  };

  #newSecret(): string {
    return `secret-${this.#secrets++}-text`;
  }

  #save(name: string, content: object): string {
    const path = join(String(this.#folder), name);
    writeFileSync(path, JSON.stringify(content));
    return path;
  }

  #describe({ facts, secrets, days, flaws, tag }: Content): string {
    return `file ${tag} (${[...secrets, ...facts, ...days].join('; ')}; flaws: ${[...flaws].join()})`;
  }

  get #history(): string {
    return this.#steps.join('\n');
  }

  async #mts(command: string, server = this.#server!): Promise<readonly Record<string, unknown>[]> {
    this.#steps.push(command);
    const { code, stderr, stdout, objects } = await mtsOn(server, [...command.split(' '), '--json']);
    expect(code, `${this.#history}\n${stdout}${stderr}`).toBe(0);
    return objects;
  }

  async #start(file: Content): Promise<void> {
    this.#steps.push(`start with ${this.#describe(file)}`);
    await this.#server?.close();
    const copied = `${this.#drive}-copy`;
    rmSync(copied, { recursive: true, force: true });
    cpSync(this.#drive, copied, { recursive: true });
    await using copy = await startServer({ drives: [copied] });
    const flawless = this.#save('flawless.json', fileOf({ ...file, flaws: new Set() }));
    const preview = await this.#mts(`apply --dry-run srv ${flawless}`, copy);
    const asked = preview.flatMap(({ name, confirmation }) => (confirmation === undefined ? [] : String(name)));
    expect(asked.sort(), this.#history).toEqual(this.#model.confirmations(file));
    const accepted = this.#model.accepted(file);
    await this.#mts(`apply srv ${this.#save('accepted.json', fileOf(accepted))}`, copy);
    this.#model.apply(accepted);

    this.#server = await startServer({ drives: [this.#drive], apply: this.#save('startup.json', fileOf(file)) });
    const exported = async (server: RunningServer): Promise<unknown> => normal(await this.#mts('export srv', server));
    expect(await exported(this.#server), this.#history).toEqual(await exported(copy));
    const spec = { ...ROOT, method: 'GET', target: '/minio/admin/v3/mts/provisioning', timeMs: Date.now() };
    const { differences } = JSON.parse(String((await request(this.#server.port, spec)).body)) as {
      differences: object[];
    };
    const isComplete = isDeepStrictEqual(normal(fileOf(file)), normal(fileOf(accepted)));
    expect(differences.length === 0, `${this.#history}\n${JSON.stringify(differences)}`).toBe(isComplete);
    expect(JSON.stringify(differences), this.#history).not.toContain('next start');
  }

  /** Without `--yes`, a file that needs a confirmation changes nothing. */
  async #apply(file: Content): Promise<void> {
    this.#steps.push(this.#describe(file));
    const path = this.#save('applied.json', fileOf(file));
    const isAsked = this.#model.confirmations(file).length > 0;
    if (isAsked) {
      expect(await mtsOn(this.#server!, ['apply', 'srv', path]), this.#history).toMatchObject({ code: 1 });
      await this.#check();
    }
    await this.#mts(`apply ${isAsked ? '--yes ' : ''}srv ${path}`);
    this.#model.apply(file);
  }

  async #byHand(): Promise<void> {
    const [model, { random }] = [this.#model, this];
    const account = random.pick(ACCOUNTS);
    if (model.secrets.has(account) && random.chance(0.35)) {
      const secret = random.chance(0.5) ? this.#newSecret() : undefined;
      const [noun, replacement] =
        account === KEY ? ['accesskey', `edit srv ${KEY} --secret-key`] : ['user', `add srv ${account}`];
      await this.#mts(`admin ${noun} ${secret ? `${replacement} ${secret}` : `remove srv ${account}`}`);
      model.setSecret(account, secret);
      return;
    }
    const fact = random.pick(FACTS.filter((one) => model.exists(one)));
    const holds = !model.facts.has(fact);
    const [subject = '', verb, object] = fact.split(' ');
    model.set(fact, holds);
    const command = this.#commandFor(subject, `${verb} ${object}`, holds);
    if (command !== undefined) return void (await this.#mts(command));
    this.#steps.push('delete the bucket policy');
    await request(this.#server!.port, { ...ROOT, method: 'DELETE', target: '/data?policy=', timeMs: Date.now() });
  }

  /** Returns the command for a manual change, or undefined if the change is to delete the bucket policy. */
  #commandFor(subject: string, predicate: string, holds: boolean): string | undefined {
    if (subject === 'own' || subject === 'anonymous') {
      const policy = readingPolicy(subject, this.#model.facts);
      if (!('Statement' in policy)) return undefined;
      const path = this.#save('policy.json', policy);
      return subject === 'own' ? `admin policy create srv own ${path}` : `anonymous set-json ${path} srv/data`;
    }
    if (predicate === 'in team') return `admin group ${holds ? 'add' : 'remove'} srv team ${subject}`;
    if (predicate === 'is enabled')
      return `admin ${subject === KEY ? 'accesskey' : 'user'} ${holds ? 'enable' : 'disable'} srv ${subject}`;
    const [verb, policy] = predicate.split(' ');
    const holder = `--${subject === 'team' ? 'group' : 'user'} ${subject}`;
    return `admin policy ${holds === (verb === 'has') ? 'attach' : 'detach'} srv ${policy} ${holder}`;
  }

  /** Anonymous requests, and those with every secret that an account has or had. */
  #probes(): { prefix: string; accessKey?: string; secretKey?: string }[] {
    const current = [...this.#model.secrets].map((pair) => pair.join(':'));
    const inFiles = this.#files.flatMap(({ secrets }) => [...secrets].map((pair) => pair.join(':')));
    const signed = [...new Set([...current, ...this.#model.retired, ...inFiles])].flatMap((pair) => {
      const [accessKey, secretKey] = pair.split(':') as [string, string];
      return (current.includes(pair) ? PREFIXES : ['b']).map((prefix) => ({ prefix, accessKey, secretKey }));
    });
    return [...PREFIXES.map((prefix) => ({ prefix })), ...signed];
  }

  #expected(): string[] {
    const model = this.#model;
    return this.#probes().flatMap(({ prefix, accessKey, secretKey }) =>
      (accessKey === undefined || model.secrets.get(accessKey) === secretKey) && model.reads(prefix, accessKey)
        ? `${accessKey}:${secretKey} reads ${prefix}`
        : [],
    );
  }

  async #observed(): Promise<string[]> {
    const { port } = this.#server!;
    const results = this.#probes().map(async ({ prefix, ...credentials }) => {
      const { accessKey, secretKey } = credentials;
      const target = `/data/${prefix}/key`;
      const { status } =
        accessKey === undefined
          ? await fetch(`http://127.0.0.1:${port}${target}`, { method: 'HEAD', headers: { connection: 'close' } })
          : await request(port, { ...credentials, method: 'GET', target, timeMs: Date.now() });
      return status === 200 ? [`${accessKey}:${secretKey} reads ${prefix}`] : [];
    });
    return (await Promise.all(results)).flat();
  }

  async #check(): Promise<void> {
    expect(await this.#observed(), this.#history).toEqual(this.#expected());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.close();
    this.#folder[Symbol.dispose]();
  }
}

it.each(SEEDS)(
  'starting with a provisioning file makes the same changes as mts apply without --yes: seed %i',
  async (seed) => {
    await using history = new History(new Random(String(seed)));
    await history.begin();
    for (let step = 0; step < STEPS; step++) await history.step();
  },
);
