/**
 * Nightly jobs of the kinds that people run with mc leave the same objects with mts, also in a bucket with the folder
 * objects of `mirror --preserve`. Listings show those as mc does.
 */
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { elements, pathOf, send } from '../support/transfers/s3.js';
import { MINIO } from './servers.js';

const OLD = [
  ...['dumps/2020-01-01/db.sql', 'dumps/2020-01-02/db.sql', 'site/index.html', 'site/img/old.png', 'weekly-01/db.sql'],
  ...['daily/shop_01.dump', 'daily/shop_02.dump', 'daily/1577836800.sql.gz', 'daily/1577923200.sql.gz'],
];
const NEW = ['dumps/2020-01-03/db.sql', 'dumps/2020-01-04/db.sql', 'daily/shop_03.dump', 'site/img/new.png'];

/** Each job runs under `bash -e` with a bucket in $B. The directory `files` has an old and a new file. */
const JOBS: Readonly<Record<string, string>> = {
  'takes a snapshot of a mirror, and keeps the last two entries of a JSON listing': `
    mc mirror --quiet --overwrite --remove $B/site $B/latest
    mc cp --quiet --recursive $B/latest/ $B/dumps/2020-01-05/
    for entry in $(mc ls --json $B/dumps/ | keys | sort | head -n -2); do mc rm --recursive --force $B/dumps/$entry; done`,
  'streams a dump, checks its size, and removes the first matches of a name': `
    echo rows | mc pipe $B/daily/shop_04.dump
    mc ls --json $B/daily/shop_04.dump | grep -q '"size":5,'
    surplus=$(($(mc find --name 'shop*' $B/daily | wc -l) - 2))
    for path in $(mc find --name 'shop*' --json $B/daily | keys | sed -n "1,$surplus p"); do mc rm -r --force $path; done`,
  'removes dumps by the time in their names': `
    echo rows | mc pipe $B/daily/1600000000.sql.gz
    for name in $(mc ls --json $B/daily/ | keys | grep 'sql.gz$' | awk -F. '$1 < 1590000000'); do mc rm $B/daily/$name; done`,
  'keeps the last three directories of a text listing': `
    mc cp --recursive files/ $B/dumps/2020-01-05/
    for day in $(mc ls $B/dumps/ | awk '{print $NF}' | tr -d / | sort -r | tail -n +4); do
      mc rm --recursive --force $B/dumps/$day/
    done`,
  'removes each object that find considers old': `
    mc find $B/site --older-than 30d --exec 'mc rm {}'`,
  'removes the old objects of one name': `
    mc cp files/new $B/daily/shop_04.dump
    mc find $B/daily/ --name 'shop_*.dump' --older-than 90d --exec 'mc rm {}'`,
  'uploads a dated and a latest copy, and prunes by age': `
    for name in 2020-01-05.tar latest.tar; do mc cp files/new $B/dumps/$name; done
    mc rm -r --force --older-than 30d $B/dumps/`,
  'mirrors the recent files, and prunes the bucket by the same age': `
    mc mirror files/ $B/ --newer-than 30d
    mc rm -r --force --older-than 30d $B`,
  'drops one day, and copies each listed directory into that of today': `
    mc rm --recursive --force $B/dumps/2020-01-01
    for name in $(mc --json ls $B/dumps | keys | cut -d/ -f1); do mc cp -r $B/dumps/$name $B/today; done`,
  'archives a download with its attributes': `
    mkdir copy
    mc mirror --preserve $B/site copy
    mc stat --recursive $B/site > details
    tar cf - copy | tar tf - | sort | mc pipe $B/contents`,
  'mirrors into a dated prefix, and prunes by the beginning of its name': `
    mc mb --ignore-existing $B
    mc mirror --overwrite files $B/weekly-02
    mc rm -r --force --older-than 30d $B/weekly`,
};

const KINDS = ['mc-plain', 'mts-plain', 'mts-preserved'] as const;
const folder = temporaryFolder('cron-jobs');
const path = (name: string): string => join(String(folder), name);
let server: ServerProcess;

function bash(client: string, script: string, cwd: string, B = ''): Promise<{ code: unknown; output: string }> {
  const env = {
    PATH: `${path(client)}:${process.env['PATH']}`,
    HOME: cwd,
    LC_ALL: 'C',
    MC_HOST_store: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
    B,
  };
  const keys = String.raw`keys() { sed -n 's/.*"key":"\([^"]*\)".*/\1/p'; }`;
  return new Promise((resolve) => {
    execFile('bash', ['-ec', `${keys}\n${script}`], { cwd, env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    ).stdin?.end();
  });
}

function write(name: string, content: string, mode = 0o644): void {
  fs.mkdirSync(dirname(path(name)), { recursive: true });
  fs.writeFileSync(path(name), content, { mode });
}

/** The keys and ETags, without folder objects. */
async function objectsOf(bucket: string): Promise<string[]> {
  const { body } = await send(server.port, 'GET', pathOf(bucket, { 'list-type': '2' }));
  return elements(body, 'Contents')
    .filter((entry) => !entry.includes('/</Key>'))
    .map((entry) => `${elements(entry, 'Key')[0]} ${elements(entry, 'ETag')[0]}`);
}

beforeAll(async () => {
  server = await ServerProcess.start([path('drive')], { MINIO_CI_CD: '1' }, { program: MINIO });
  write('mc/mc', `#!/bin/sh\nexec '${process.env['MTS_MC']}' "$@"\n`, 0o755);
  for (const name of ['mc', 'mts'])
    write(`mts/${name}`, `#!/bin/sh\nexec '${process.execPath}' '${MTS}' "$@"\n`, 0o755);
  const buckets = [...Object.keys(JOBS).flatMap((_, at) => KINDS.map((kind) => `${kind}-${at}`)), 'listed-preserved'];
  // MinIO takes the time of an object from this header.
  for (const [names, flag] of [
    [OLD, '--custom-header X-Minio-Source-Mtime:2020-01-01T00:00:00Z'],
    [NEW, ''],
  ] as const) {
    for (const bucket of buckets)
      for (const name of names) write(`${bucket.includes('plain') ? 'plain' : 'preserved'}/${bucket}/${name}`, name);
    const fill = `mts mirror ${flag} plain store; mts mirror --preserve ${flag} preserved store`;
    expect(await bash('mts', fill, path(''))).toMatchObject({ code: 0 });
  }
});

afterAll(async () => {
  await server.end('SIGKILL');
  folder[Symbol.dispose]();
});

test.each(Object.entries(JOBS).map(([name, script], at) => [name, script, at] as const))(
  'mts leaves the same objects as mc in a cron job that %s',
  async (_name, script, at) => {
    const before = await objectsOf(`mc-plain-${at}`);
    const results: string[][] = [];
    for (const kind of KINDS) {
      const [bucket, client = ''] = [`${kind}-${at}`, kind.split('-')[0]];
      for (const name of ['old', 'new']) write(`${bucket}/files/${name}`, name);
      fs.utimesSync(path(`${bucket}/files/old`), 1e9, 1e9);
      const run = (text: string) => bash(client, text, path(bucket), `store/${bucket}`);
      let result = await run(script);
      // mts never treats a name as a prefix of other names. Like mc, it refuses the path of the listed entry `/`.
      const isPrefix = client === 'mts' && script.endsWith('$B/weekly');
      if (isPrefix || (kind === 'mts-preserved' && script.includes('$B/dumps/$entry'))) {
        expect(result.code, result.output).toBe(1);
        const advice = /run `(mts .*)`/.exec(result.output)?.[1] ?? 'false';
        result = await run(isPrefix ? advice : `${advice}\n${script}`);
      }
      expect(result.code, `${kind}: ${result.output}`).toBe(0);
      results.push(await objectsOf(bucket));
    }
    expect(results[0]).not.toEqual(before);
    expect(results.slice(1)).toEqual([results[0], results[0]]);
  },
);

test.each([
  'ls $B/site/',
  'ls -r $B/site',
  'ls --json $B/site/',
  'ls -r --json $B/site/',
  'ls -r --versions --json $B/site/',
  'find $B/site',
  'du $B/site',
  'tree --json $B/site/',
  'stat --json $B/site/',
  'stat -r --json $B/site',
])('`%s` shows folder objects as mc does', async (line) => {
  const shown = async (client: string): Promise<string[]> => {
    const { output } = await bash(client, `mc ${line}`, path(''), 'store/listed-preserved');
    return output.split('\n').map((row) => {
      if (!row.startsWith('{')) return row.replace(/^\[.*?\]/, '');
      const { key, name, type, size } = JSON.parse(row) as Record<string, unknown>;
      return JSON.stringify({ key, name, type, size });
    });
  };
  expect(await shown('mts')).toEqual(await shown('mc'));
});
