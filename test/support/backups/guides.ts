/** Runs the commands of the guides that copy a whole server, and provides a server that is hard to copy. */
import { execFile } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';

import { Admin } from '../../../src/shared/client/admin/admin.js';
import { md5Header } from '../../../src/shared/client/index.js';
import { runMts } from '../clients/mts.js';
import { KEYS } from '../clients/run-doctor.js';
import { temporaryFolder } from '../folders.js';
import { withKeys } from '../servers/remote-server.js';
import { Site } from '../servers/replication-site.js';
import { MTS, ServerProcess } from '../servers/server-process.js';

const ENVIRONMENT = {
  MINIO_CI_CD: '1',
  MINIO_UPDATE: 'off',
  MTS_REQUEST_WORKERS: '1',
  MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 7).toString('base64')}`,
};
const MIB = 1024 * 1024;

export class GuideRun implements AsyncDisposable {
  readonly #folder = temporaryFolder('guide');
  readonly #home = String(this.#folder);
  readonly #aliases: Record<string, string> = {};
  readonly #servers = new Map<string, { readonly server: ServerProcess; readonly site: Site }>();
  #driveCount = 0;

  constructor() {
    mkdirSync(join(this.#home, 'bin'));
    symlinkSync(MTS, join(this.#home, 'bin/mts'));
  }

  /** Starts an empty server, in place of the one that had this alias. */
  async start(alias: string, launch: Parameters<typeof ServerProcess.start>[2] = {}): Promise<Site> {
    await this.stop(alias);
    const server = await ServerProcess.start([join(this.#home, `drive-${this.#driveCount++}`)], ENVIRONMENT, launch);
    const site = new Site({ url: server.url, ...KEYS });
    this.#servers.set(alias, { server, site });
    this.#aliases[`MC_HOST_${alias}`] = withKeys(server.url);
    return site;
  }

  async stop(alias: string): Promise<void> {
    this.#servers.get(alias)?.site.close();
    await this.#servers.get(alias)?.server.end('SIGKILL');
  }

  /** Runs code blocks in a shell, up to the first command that fails, and returns their output. */
  async follow(blocks: readonly string[], expectedCode = 0): Promise<string> {
    const script = blocks.join('\n').replaceAll('# exit code 1 is expected', '|| [ $? = 1 ]');
    const env = { ...this.#aliases, HOME: this.#home, PATH: `${this.#home}/bin:${process.env['PATH']}` };
    const [code, output] = await new Promise<[unknown, string]>((resolve) => {
      execFile('bash', ['-ec', `exec 2>&1 </dev/null\n${script}`], { cwd: this.#home, env }, (error, stdout) =>
        resolve([error === null ? 0 : error.code, stdout]),
      );
    });
    expect(code, output).toBe(expectedCode);
    return output;
  }

  /** Runs mts commands in this process, which is faster than starting one for each. */
  async mts(...commands: readonly string[]): Promise<void> {
    for (const command of commands) {
      const { code, stdout, stderr } = await runMts(command.split(' '), this.#aliases);
      expect(code, `${command}: ${stdout}${stderr}`).toBe(0);
    }
  }

  /** Writes objects, and then bucket settings that would alter or refuse their copies if they were copied first. */
  async fill(alias: string, site: Site): Promise<void> {
    await site.makeBucket('worm', true);
    const locked = (key: string, headers: Record<string, string>): Promise<string> =>
      site.put('worm', key, key, { ...headers, ...md5Header(Buffer.from(key)) });
    const until = (ms: number): Record<string, string> => ({
      'x-amz-object-lock-mode': 'COMPLIANCE',
      'x-amz-object-lock-retain-until-date': new Date(Date.now() + ms).toISOString(),
    });
    await locked('retained', until(86_400_000));
    await locked('held', { 'x-amz-object-lock-legal-hold': 'ON' });
    await locked('free', {});
    for (const bucket of ['full', 'history', 'empty']) await site.s3.createBucket(bucket);
    await site.put('history', 'report', 'before versioning');
    await site.s3.setVersioning('history', 'Enabled');
    await site.put('history', 'report', 'second', { 'x-amz-tagging': 'a=b', 'x-amz-meta-author': 'ada' });
    await site.mark('history', 'report');
    for (const bucket of ['full', 'history']) {
      for (const key of ['42', '42/thumbnail']) await site.put(bucket, key);
      await site.put(bucket, 'folder/', '');
    }
    for (const algorithm of ['none', 'AES256', 'aws:kms']) {
      const headers = algorithm === 'none' ? {} : { 'x-amz-server-side-encryption': algorithm };
      await site.put('full', algorithm, 'text', headers);
      for (const sizes of [[0], [9], [5 * MIB, 9]])
        await putParts(site, `${algorithm}-${sizes.join('-')}`, sizes, headers);
    }
    await site.s3.setVersioning('history', 'Suspended');
    await new Admin(site.s3).setQuota('full', 1000);
    await this.mts(
      `retention set --default compliance 30d ${alias}/worm`,
      `encrypt set sse-s3 ${alias}/full`,
      `ilm rule add ${alias}/history --noncurrent-expire-days 30`,
      `admin user add ${alias} anna anna-secret`,
      `admin policy attach ${alias} readwrite --user anna`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#servers.keys()].map((alias) => this.stop(alias)));
    this.#folder[Symbol.dispose]();
  }
}

async function putParts(
  { s3 }: Site,
  key: string,
  sizes: readonly number[],
  headers: Record<string, string>,
): Promise<void> {
  const id = await s3.createUpload('history', key, { headers });
  const parts = sizes.map(async (size, index) => {
    const { etag } = await s3.uploadPart('history', key, id, index + 1, Buffer.alloc(size, key));
    return { partNumber: index + 1, etag };
  });
  await s3.completeUpload('history', key, id, await Promise.all(parts), { sizeBytes: sizes.reduce((a, b) => a + b) });
}

/** Removes a version, a legal hold, a quota and a user from the alias `new`, and expects the check to report each. */
export async function expectLossesFound(run: GuideRun, check: string): Promise<void> {
  await run.mts(
    'rm --version-id null new/history/report',
    'legalhold clear new/worm/held',
    'quota clear new/full',
    'admin user remove new anna',
  );
  const output = await run.follow([check], 1);
  for (const line of [/"report".*missing/, /"held".*legalHold/, /quota: missing/, /^user "anna": missing/m])
    expect(output).toMatch(line);
  // The fifth problem is the removed user's policy.
  expect(output).toContain('5 problems');
}

/**
 * Runs the commands of the guide for migrating to new drives.
 * @param program the executable of the old server, if it is not mts
 */
export async function followMove(blocks: readonly string[], program?: string): Promise<void> {
  await using run = new GuideRun();
  const [old, next] = await Promise.all([run.start('old', program === undefined ? {} : { program }), run.start('new')]);
  await old.makeBucket('ended', true);
  const untilMs = Date.now() + 5000;
  await old.put('ended', 'key', 'key', {
    'x-amz-object-lock-mode': 'COMPLIANCE',
    'x-amz-object-lock-retain-until-date': new Date(untilMs).toISOString(),
    ...md5Header(Buffer.from('key')),
  });
  await old.put('ended', 'large', Buffer.alloc(70 * MIB));
  await run.fill('old', old);
  await sleep(Math.max(untilMs + 1000 - Date.now(), 0));
  await run.follow([...blocks, 'mts replicate verify --bytes old new']);
  for (const bucket of ['full', 'history']) expect(await next.keys(bucket)).toContain('42/thumbnail');
  await expectLossesFound(run, blocks.at(-1) ?? '');
}
