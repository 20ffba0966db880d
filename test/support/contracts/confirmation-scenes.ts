/**
 * Test setups for the commands that list what they will destroy and ask for confirmation. Each setup can add further
 * items that the command would destroy.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { randomUUID } from 'node:crypto';
import { expect, onTestFinished } from 'vitest';

import { runMts } from '../clients/mts.js';
import { formatFile } from '../drives/rebuild-harness.js';
import { age, plant } from '../drives/space-scene.js';
import { unpackFixture } from '../fixtures/fixture.js';
import { temporaryFolder } from '../folders.js';
import { Member, shortenTimers } from '../models/sites/member.js';
import { openAdmin, type AdminFixture } from '../servers/admin-server.js';
import { keyOf, WAIT } from '../sites/site.js';

export const NAMES = ['first', 'second', 'third'] as const;

export interface Scene {
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Absent for a command that works on drives. */
  readonly proxy?: Proxy;
  /** Makes one more thing that the command would destroy. */
  add(name: string): Promise<unknown> | void;
  remaining(): Promise<readonly string[]> | readonly string[];
}

interface Proxy {
  readonly alias: Record<string, string>;
  /** Runs once, before the next request that matches is passed on. */
  before?: { readonly pattern: RegExp; readonly run: () => Promise<unknown> | void } | undefined;
}

async function proxyTo(server: { url: string; accessKey: string; secretKey: string }): Promise<Proxy> {
  const listener = createServer((incoming, response) => {
    const { method, headers, url = '' } = incoming;
    const pass = (): void => {
      const outgoing = request(server.url + url, { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
      );
      incoming.pipe(outgoing.on('error', () => response.destroy()));
    };
    const { before } = proxy;
    if (!before?.pattern.test(url)) return pass();
    proxy.before = undefined;
    void Promise.resolve(before.run()).then(pass);
  });
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => listener.close().closeAllConnections());
  const { port } = listener.address() as AddressInfo;
  const proxy: Proxy = { alias: { MC_HOST_a: `http://${server.accessKey}:${server.secretKey}@127.0.0.1:${port}` } };
  return proxy;
}

async function served(line: string): Promise<AdminFixture & Required<Pick<Scene, 'words' | 'environment' | 'proxy'>>> {
  const admin = await openAdmin();
  onTestFinished(() => admin.close());
  const proxy = await proxyTo(admin.server);
  return { ...admin, proxy, environment: proxy.alias, words: line.split(' ') };
}

/** Runs a command as another client, which the proxy does not see. */
async function other({ server }: AdminFixture, line: string): Promise<string> {
  const MC_HOST_a = server.url.replace('//', `//${server.accessKey}:${server.secretKey}@`);
  return (await runMts(line.split(' '), { MC_HOST_a })).stdout;
}

function folder(): string {
  const path = temporaryFolder('confirmations');
  onTestFinished(() => path[Symbol.dispose]());
  return String(path);
}

const namesIn = (text: string): string[] => NAMES.filter((name) => text.includes(name));

export function plantQuarantined(drives: readonly string[], object: string, quarantinedMs = Date.now()): void {
  const about = { version: 1, bucket: 'data', object, versionId: 'null', size: 1, quarantinedMs, reason: 'dangling' };
  for (const drive of drives) {
    const entry = join(drive, '.minio.sys/mts/quarantine', object);
    mkdirSync(entry, { recursive: true });
    writeFileSync(join(entry, 'about.json'), JSON.stringify(about));
  }
}

export async function quarantineScene(): Promise<Scene & AdminFixture> {
  const scene = await served('admin quarantine empty a');
  return {
    ...scene,
    add: (name) => plantQuarantined(scene.drives, name),
    remaining: async () => namesIn(JSON.stringify(await scene.call('GET', 'mts/quarantine'))),
  };
}

export async function lossScene(): Promise<Scene> {
  const scene = await served('cluster losses --acknowledge a');
  const file = join(folder(), 'file');
  writeFileSync(file, 'data');
  await other(scene, 'mb a/data');
  const remaining = async (): Promise<string[]> => namesIn(JSON.stringify(await scene.call('GET', 'mts/losses')));
  const add = async (name: string): Promise<void> => {
    await other(scene, `cp ${file} a/data/${name}`);
    const copies = scene.drives.map((drive) => join(drive, 'data', name));
    await expect.poll(() => copies.every((path) => existsSync(join(path, 'xl.meta'))), WAIT).toBe(true);
    for (const path of copies.slice(1)) rmSync(path, { recursive: true });
    await other(scene, `heal -r --dry-run a/data/${name}`);
    await expect.poll(remaining, WAIT).toContain(name);
  };
  return { ...scene, add, remaining };
}

/** @param pathOf the directory on each drive that `name` stands for */
async function spaceScene(pathOf: (name: string) => string): Promise<Scene> {
  const scene = await served('cluster space --reclaim a');
  await other(scene, 'mb a/data');
  const add = (name: string): void => {
    plant(scene.drives, `${pathOf(name)}/part.1`);
    age(scene.drives.map((drive) => join(drive, pathOf(name), '..')));
  };
  const isKept = (name: string): boolean => scene.drives.every((drive) => existsSync(join(drive, pathOf(name))));
  return { ...scene, add, remaining: () => NAMES.filter(isKept) };
}

const DATA_DIR = randomUUID();
export const orphanScene = (): Promise<Scene> => spaceScene((name) => `data/${name}/${DATA_DIR}`);
export const leftoverScene = (): Promise<Scene> => spaceScene((name) => `.minio.sys/tmp-old/${name}`);

export async function pruneScene(): Promise<Scene> {
  const file = join(folder(), 'storage.yaml');
  writeFileSync(file, 'users: []\n');
  const scene = await served(`apply --prune a ${file}`);
  return {
    ...scene,
    add: (name) => other(scene, `admin user add a ${name} secret-key`),
    remaining: async () => namesIn(await other(scene, 'admin user list a')),
  };
}

/** Site `b` rejoins site replication with its old buckets, and loses those that site `a` has deleted meanwhile. */
export async function joinScene(): Promise<Scene> {
  shortenTimers();
  const [a, b] = await Promise.all([Member.start('a'), Member.start('b')]);
  onTestFinished(async () => void (await Promise.all([a, b].map((site) => site[Symbol.asyncDispose]()))));
  for (const name of NAMES) await a.makeBucket(name).then(() => a.put(name, 'key'));
  await a.join([b]);
  const onB = async (): Promise<string[]> => {
    const keys = await Promise.all(NAMES.map((name) => b.keys(name).catch(() => [])));
    return NAMES.filter((_, index) => keys[index]!.length > 0);
  };
  await expect.poll(onB, WAIT).toEqual(NAMES);
  await a.sites.removeSites([], true);
  const proxy = await proxyTo(b.address);
  const deleted: string[] = [];
  return {
    words: 'admin replicate add a b --returning b --force'.split(' '),
    environment: { ...a.alias, MC_HOST_b: proxy.alias['MC_HOST_a']! },
    proxy,
    add: (name) => a.s3.deleteBucket(name, { force: true }).then(() => deleted.push(name)),
    remaining: async () => (await onB()).filter((name) => deleted.includes(name)),
  };
}

/**
 * Site `b` cannot reach the primary site `a`. Promoting `b` removes the users that site `c` has copied from `a`
 * meanwhile.
 */
export async function promotionScene(): Promise<Scene> {
  shortenTimers();
  const [a, b, c] = await Promise.all([Member.start('a'), Member.start('b'), Member.start('c')]);
  onTestFinished(async () => void (await Promise.all([a, b, c].map((site) => site[Symbol.asyncDispose]()))));
  await a.join([b, c]);
  const { deploymentID } = (await a.sites.sites()).sites!.find(({ name }) => name === 'b')!;
  a.gateway.refuses = new RegExp(`x-mts-sender: ${deploymentID}`);
  const onC = async (): Promise<string[]> => Object.keys(await c.iam.users.list()).sort();
  return {
    words: 'admin replicate promote b --force'.split(' '),
    environment: b.alias,
    add: (name) => a.putUser(keyOf(name)).then(() => expect.poll(onC, WAIT).toContain(name)),
    remaining: onC,
  };
}

/** The command replaces a damaged format.json. `add` changes that file by appending a name to it. */
export function formatScene(wordsOf: (drives: readonly string[]) => string[]): Scene {
  const { drives } = unpackFixture('2025-xl4', folder());
  const file = formatFile(drives[0]!);
  writeFileSync(file, '');
  return {
    words: wordsOf(drives),
    environment: {},
    add: (name) => appendFileSync(file, name),
    remaining: () => namesIn(readFileSync(file, 'utf8')),
  };
}
