/** The source, the target and the backup directory of one case, and the commands that run on them. */
import { hash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { ACCESS_KEY, SECRET_KEY } from '../../servers/server-process.js';
import type { Route } from '../case.js';
import { Cli } from '../cli.js';
import { Proxy, type Rule } from '../proxy.js';
import { Random } from '../random.js';
import { Bucket, Directory, type Store } from '../stores.js';
import { filterOf, namesOf, type Filter, type FILTER_KINDS } from './selection.js';

export interface FlagCase {
  readonly seed: number;
  readonly command: 'cp' | 'mv' | 'rm' | 'mirror' | 'backup' | 'read';
  readonly route: Route;
  readonly filter: (typeof FILTER_KINDS)[number];
}

/** The size and digest of each file: `data/` is the source, `copy/` the target, and `old/` the backup directory. */
export type State = Record<string, string>;

export const describe = (content: Buffer): string => `${content.length} ${hash('sha1', content)}`;

export interface Outcome {
  readonly status: unknown;
  readonly results: readonly Record<string, unknown>[];
  readonly summary: Record<string, unknown>;
  readonly cli: Cli;
}

export class Trees implements AsyncDisposable {
  readonly random: Random;
  readonly names: string[];
  source!: Store;
  target!: Store;
  filter!: Filter;
  rule: Rule = () => false;
  readonly #proxies: Proxy[] = [];
  readonly #env: Record<string, string>;

  constructor(
    readonly spec: FlagCase,
    readonly root: string,
  ) {
    this.random = new Random(`flags ${spec.seed}`);
    this.names = namesOf(this.random, 40);
    this.#env = { PATH: process.env['PATH']!, HOME: root, AWS_EC2_METADATA_DISABLED: 'true' };
  }

  async build(ports: readonly number[]): Promise<void> {
    const { spec, random, root, names } = this;
    const known = new Map<string, Buffer>();
    const storeOf = async (side: string, isLocal: boolean, server: number): Promise<Store> => {
      if (isLocal) return new Directory(join(root, side));
      const proxy = new Proxy(ports[server]!, false, (exchange) => this.rule(exchange));
      this.#proxies.push(proxy);
      this.#env[`MC_HOST_s${server}`] = (await proxy.listen()).replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);
      return new Bucket(`s${server}`, `${side}-${spec.seed}`, ports[server]!, known).create(random.chance(0.3));
    };
    this.source = await storeOf('source', ['upload', 'local'].includes(spec.route), 0);
    this.target = await storeOf('target', ['download', 'local'].includes(spec.route), spec.route === 'relay' ? 1 : 0);
    this.filter = await filterOf(spec.filter, names, root, random);
    // Selected and excluded names each have every relation between source and target.
    for (const [index, name] of [...new Set([...this.filter.selected, ...names])].entries()) {
      const content = random.bytes(random.chance(0.05) ? 200_000 : random.between(20, 2000));
      const [from, to] = [
        [content, undefined],
        [undefined, content],
        [content, random.bytes(content.length)],
        [content, content],
        [content, random.bytes(random.pick([0, 10]))],
      ][index % 5]!;
      if (from !== undefined) await this.source.put(`data/${name}`, from);
      if (to !== undefined && spec.command !== 'rm') await this.target.put(`copy/${name}`, to);
      if (spec.command === 'backup' && random.chance(0.2)) await this.target.put(`old/${name}`, random.bytes(30));
    }
    await this.source.put('data-other/a.jpg', random.bytes(30));
    await this.target.put('copy-other/a.jpg', random.bytes(30));
  }

  async state(): Promise<State> {
    const entries = [...(await this.source.snapshot()), ...(await this.target.snapshot())];
    // A second backup of the same file has a time and a digest in its name. Remove both for the comparison.
    return Object.fromEntries(
      entries.map(([name, content]) => [name.replace(/\.~\d{8}T\d{6}Z-\w{8}~$/, '.~'), describe(content)]),
    );
  }

  /** During `action`, the source's top directories are symbolic links, and each contains two cycles. */
  async withLinks<T>(action: () => Promise<T>): Promise<T> {
    const data = this.source.argument('data');
    const pairs = fs
      .readdirSync(data, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => [join(data, name), join(this.root, `linked-${name}`)] as const);
    for (const [link, real] of pairs) {
      fs.renameSync(link, real);
      fs.symlinkSync(real, link);
      fs.symlinkSync(data, join(real, 'top'));
      fs.symlinkSync('.', join(real, 'self'));
    }
    const result = await action();
    for (const [link, real] of pairs) {
      for (const path of [link, join(real, 'top'), join(real, 'self')]) fs.unlinkSync(path);
      fs.renameSync(real, link);
    }
    return result;
  }

  async run(args: readonly string[]): Promise<Outcome> {
    const cli = new Cli({ args, env: this.#env });
    cli.child.stdin!.end(this.filter.input);
    await cli.ended;
    const objects = (text: string): Record<string, unknown>[] =>
      (text.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line) as Record<string, unknown>);
    const results = objects(String(cli.stdout)).filter(({ status }) => status === 'success');
    return { status: cli.status, results, summary: objects(cli.stderr).at(-1) ?? {}, cli };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const proxy of this.#proxies) proxy.close();
    for (const store of [this.source, this.target]) if (store instanceof Bucket) await store.destroy();
    fs.rmSync(this.root, { recursive: true, force: true });
  }
}
