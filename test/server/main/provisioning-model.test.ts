// @module-tag long
/**
 * Edits, reverts, restarts, `mts apply` and changes by hand, made directly, through a proxy or on a second site. After
 * each step, requests to both sites succeed exactly if the model allows them. MTS_TEST_SEED sets the first seed, and
 * MTS_TEST_SEEDS their number.
 */
import { writeFileSync } from 'node:fs';
import { createServer, request as forward, type Server } from 'node:http';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../../src/server/main/start-server.js';
import { runMts } from '../../support/clients/mts.js';
import { request } from '../../support/clients/requester.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCOUNTS, FACTS, fileOf, KEY, Model, PREFIXES } from '../../support/models/provisioning/startup.js';
import { readingPolicy, type Content } from '../../support/models/provisioning/startup.js';
import { reservePort } from '../../support/ports.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';
import { until } from '../../support/wait.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['MTS_TEST_SEEDS'] ?? scaled(1, 40)) },
  (_, index) => FIRST_SEED + index,
);
const STEPS = scaled(24, 60);
const ROOT = { accessKey: 'minioadmin', secretKey: 'minioadmin' };

/** As nginx does, the proxy sends its own Server header. */
const proxyTo = (port: number): Server =>
  createServer((message, response) => {
    const { method, url: path, headers } = message;
    const upstream = forward({ host: '127.0.0.1', port, method, path, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, { ...answer.headers, server: 'nginx' })),
    );
    message.pipe(upstream.on('error', () => response.destroy()));
  });

class History implements AsyncDisposable {
  readonly #model = new Model();
  readonly #folder = temporaryFolder('provisioning');
  readonly #files: Content[] = [];
  readonly #steps: string[] = [];
  readonly #proxy: Server;
  #one: RunningServer | undefined;
  #two: RunningServer | undefined;
  #secrets = 0;

  constructor(
    private readonly random: Random,
    private readonly ports: Readonly<Record<'one' | 'two' | 'proxy', number>>,
  ) {
    this.#proxy = proxyTo(ports.one).listen(ports.proxy, '127.0.0.1');
  }

  async begin(): Promise<void> {
    const facts = new Set(FACTS.filter((fact) => this.random.chance(fact.endsWith('enabled') ? 1 : 0.5)));
    this.#files.push({ facts, secrets: new Map(ACCOUNTS.map((name) => [name, this.#newSecret()])), tag: 'first' });
    await this.#start(0, false);
    for (const prefix of PREFIXES)
      await request(this.ports.one, { ...ROOT, method: 'PUT', target: `/data/${prefix}/key`, timeMs: Date.now() });
    this.#two = await startServer({ drives: [join(String(this.#folder), 'two')], port: this.ports.two });
    await this.#mts('admin replicate add one two');
    // The site that restarts is the follower, so that the other one accepts changes meanwhile.
    await this.#mts('admin replicate promote two');
    await this.#check();
  }

  async step(): Promise<void> {
    const { random } = this;
    const via = random.pick(['one', 'proxy', 'two']);
    const anyFile = (): number =>
      random.pick([this.#edit, this.#edit, () => random.between(0, this.#files.length - 1), this.#latest])();
    const kind = random.pick(['start', 'start', 'start', 'hand', 'hand', 'hand', 'apply', 'offline']);
    if (kind === 'start') await this.#start(anyFile());
    else if (kind === 'hand') await this.#byHand(via);
    else if (kind === 'apply') await this.#apply(via, anyFile());
    else {
      this.#steps.push('stop');
      await this.#one?.close();
      if (random.chance(0.5)) await this.#apply('two', this.#edit());
      await this.#byHand('two');
      const index = anyFile();
      await this.#start(index, this.#model.isEdit(this.#files[index]!));
    }
    await this.#check();
  }

  readonly #latest = (): number => this.#files.length - 1;

  readonly #edit = (): number => {
    const { random } = this;
    const last = this.#files.at(-1)!;
    const [facts, secrets] = [new Set(last.facts), new Map(last.secrets)];
    for (const fact of random.shuffled(FACTS).slice(0, random.between(0, 3))) if (!facts.delete(fact)) facts.add(fact);
    const account = random.pick(ACCOUNTS);
    if (random.chance(0.4)) secrets.set(account, this.#newSecret());
    else if (account !== 'ann' && random.chance(0.3)) secrets.delete(account);
    return this.#files.push({ facts, secrets, tag: `edit${this.#files.length}` }) - 1;
  };

  #newSecret(): string {
    return `secret-${this.#secrets++}-text`;
  }

  #save(name: string, content: object): string {
    const path = join(String(this.#folder), name);
    writeFileSync(path, JSON.stringify(content));
    return path;
  }

  #describe(index: number): string {
    const { facts, secrets } = this.#files[index]!;
    return `file ${index} (${[...secrets.values(), ...facts].join(', ')})`;
  }

  async #mts(command: string): Promise<void> {
    const aliases = Object.entries(this.ports).map(
      ([name, port]) => [`MC_HOST_${name}`, `http://minioadmin:minioadmin@127.0.0.1:${port}`] as const,
    );
    this.#steps.push(command);
    const { code, stderr } = await runMts(command.split(' '), Object.fromEntries(aliases));
    expect(code, [...this.#steps, stderr].join('\n')).toBe(0);
  }

  /** @param isCurrent false if the changes of the second site may arrive after the start */
  async #start(index: number, isCurrent = true): Promise<void> {
    this.#steps.push(`start with ${this.#describe(index)}`);
    await this.#one?.close();
    const apply = this.#save('startup.json', fileOf(this.#files[index]!));
    this.#one = await startServer({ drives: [join(String(this.#folder), 'one')], port: this.ports.one, apply });
    this.#model.start(this.#files[index]!);
    if (isCurrent) expect(await this.#observed(this.ports.one), this.#steps.join('\n')).toEqual(this.#expected());
  }

  async #apply(alias: string, index: number): Promise<void> {
    this.#steps.push(this.#describe(index));
    await this.#mts(`apply ${alias} ${this.#save('applied.json', fileOf(this.#files[index]!))}`);
    this.#model.apply(this.#files[index]!);
  }

  async #byHand(alias: string): Promise<void> {
    const [model, { random }] = [this.#model, this];
    const account = random.pick(ACCOUNTS);
    if (model.secrets.has(account) && random.chance(0.35)) {
      const secret = random.chance(0.5) ? this.#newSecret() : undefined;
      const [noun, replacement] =
        account === KEY ? ['accesskey', `edit ${alias} ${KEY} --secret-key`] : ['user', `add ${alias} ${account}`];
      await this.#mts(`admin ${noun} ${secret ? `${replacement} ${secret}` : `remove ${alias} ${account}`}`);
      model.setSecret(account, secret);
      return;
    }
    const fact = random.pick(FACTS.filter((one) => model.exists(one)));
    const holds = !model.facts.has(fact);
    const [subject = '', verb, object] = fact.split(' ');
    model.set(fact, holds);
    await this.#mts(this.#commandFor(alias, subject, `${verb} ${object}`, holds));
  }

  #commandFor(alias: string, subject: string, predicate: string, holds: boolean): string {
    if (subject === 'own' || subject === 'anonymous') {
      const path = this.#save('policy.json', readingPolicy(subject, this.#model.facts));
      return subject === 'own'
        ? `admin policy create ${alias} own ${path}`
        : `anonymous set-json ${path} ${alias}/data`;
    }
    if (predicate === 'in team') return `admin group ${holds ? 'add' : 'remove'} ${alias} team ${subject}`;
    if (predicate === 'is enabled')
      return `admin ${subject === KEY ? 'accesskey' : 'user'} ${holds ? 'enable' : 'disable'} ${alias} ${subject}`;
    const [verb, policy] = predicate.split(' ');
    const holder = `--${subject === 'team' ? 'group' : 'user'} ${subject}`;
    return `admin policy ${holds === (verb === 'has') ? 'attach' : 'detach'} ${alias} ${policy} ${holder}`;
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

  async #observed(port: number): Promise<string[]> {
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

  /** A change without an effect on access must also have reached the other site before the next step. */
  async #check(): Promise<void> {
    let last = '';
    const isSettled = async (port: number): Promise<boolean> => {
      const target = '/minio/admin/v3/site-replication/status';
      const { body } = await request(port, { ...ROOT, method: 'GET', target, timeMs: Date.now() });
      const observed = await this.#observed(port);
      last = `port ${port}: ${observed.join('; ')}\nexpected: ${this.#expected().join('; ')}`;
      return (
        !/"(pendingChanges|lagChanges|heldAccounts)":[1-9]/.test(String(body)) &&
        isDeepStrictEqual(observed, this.#expected())
      );
    };
    for (const port of [this.ports.one, this.ports.two])
      await until(() => isSettled(port), 'the access of the model', {
        details: () => [...this.#steps, last].join('\n'),
      });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#proxy.closeAllConnections();
    this.#proxy.close();
    await Promise.all([this.#one?.close(), this.#two?.close()]);
    this.#folder[Symbol.dispose]();
  }
}

it.each(SEEDS)('only an edit grants again what was revoked, and no retired secret returns: seed %i', async (seed) => {
  const ports = { one: await reservePort(), two: await reservePort(), proxy: await reservePort() };
  await using history = new History(new Random(String(seed)), ports);
  await history.begin();
  for (let step = 0; step < STEPS; step++) await history.step();
});
