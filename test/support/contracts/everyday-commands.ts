/** The commands that people use every day, against any S3 service. The test's own requests check what they have done. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { forEachParallel } from '../../../src/shared/base/index.js';
import { startServer } from '../../../src/server/main/index.js';
import { temporaryFolder } from '../folders.js';
import { withKeys } from '../servers/remote-server.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../servers/server-process.js';
import { elements, pathOf, send } from '../transfers/s3.js';

export interface Service extends AsyncDisposable {
  readonly port: number;
}

interface Features {
  readonly hasTags: boolean;
  readonly hasVersions: boolean;
  /**
   * How many versions the test creates. Raise it for a service whose faults show only after the first page of a
   * listing.
   */
  readonly versionCount?: number;
}

const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
/** Services encode these characters in different ways. */
const ODD_NAME = 'é +%41/hour=10%3A00';

/** The service has the alias `far`, and an mts server without a KMS has the alias `own`. */
export function everydayCommands(
  start: () => Promise<Service>,
  { hasTags, hasVersions, versionCount = 4 }: Features,
): void {
  let [far, ownPort] = [undefined as Service | undefined, 0];
  let own: Awaited<ReturnType<typeof startServer>>;
  let folder: ReturnType<typeof temporaryFolder>;
  const farPort = (): number => far!.port;
  const path = (name: string): string => join(String(folder), name);

  function run(...words: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
    const aliases = { MC_HOST_own: withKeys(own.url), MC_HOST_far: withKeys(`http://127.0.0.1:${farPort()}`) };
    const env = { ...process.env, ...aliases, HOME: path(''), MC_UPLOAD_MULTIPART_SIZE: '5MiB' };
    return new Promise((resolve) => {
      execFile(process.execPath, [MTS, ...words], { cwd: path(''), env }, (error, stdout, stderr) =>
        resolve({ code: Number(error?.code ?? 0), stdout, stderr }),
      ).stdin?.end('piped');
    });
  }

  /** Returns the standard output of a command that must succeed with this number of warnings. */
  async function mts(line: string, warningCount = 0): Promise<string> {
    const { code, stdout, stderr } = await run(...line.split(' '));
    expect({ code, warnings: stderr.split('\n').filter(Boolean).length }, `${line}\n${stdout}${stderr}`).toEqual({
      code: 0,
      warnings: warningCount,
    });
    return stdout;
  }

  function write(name: string, content: string | Buffer): void {
    fs.mkdirSync(dirname(path(name)), { recursive: true });
    fs.writeFileSync(path(name), content);
  }

  const snapshot = (directory: string): object[] =>
    fs
      .readdirSync(path(directory), { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => {
        const [file, stats] = [path(`${directory}/${name}`), fs.statSync(path(`${directory}/${name}`))];
        return { name, mode: stats.mode, content: stats.isFile() ? fs.readFileSync(file) : undefined };
      });
  const contentAt = (port: number, name: string): Promise<string | undefined> =>
    send(port, 'GET', pathOf(name)).then(
      ({ body }) => String(body),
      () => undefined,
    );
  const tagsAt = async (port: number, name: string): Promise<string[]> =>
    elements((await send(port, 'GET', pathOf(name, { tagging: '' }))).body, 'Value');

  beforeAll(async () => {
    folder = temporaryFolder('everyday');
    [far, own] = [await start(), await startServer({ accessKey: ACCESS_KEY, secretKey: SECRET_KEY })];
    ownPort = Number(new URL(own.url).port);
    await mts('mb far/files own/files');
  });
  afterAll(async () => {
    await far?.[Symbol.asyncDispose]();
    await own.close();
    folder[Symbol.dispose]();
  });

  it('backs up a changing tree, and restores it with its modes', async () => {
    const files = {
      large: randomBytes(11 << 20),
      empty: '',
      edited: 'old',
      deleted: 'gone',
      key: 'secret',
      [ODD_NAME]: 'odd',
      'a b/c': 'space',
    };
    for (const [name, content] of Object.entries(files)) write(`tree/${name}`, content);
    const backup = 'mirror --overwrite --remove --preserve --backup-dir far/files/old tree far/files/now';
    await mts(backup);
    write('tree/edited', 'new');
    fs.rmSync(path('tree/deleted'));
    fs.chmodSync(path('tree/key'), 0o600);
    await mts(backup);
    expect(await mts(backup)).not.toContain('->');
    await mts('diff --exit-code tree far/files/now');
    await mts('pipe far/files/plus/a+b');
    expect(await mts('ls far/files/plus/')).toContain('a+b');
    await mts('mirror --preserve far/files/now back');
    expect(snapshot('back')).toEqual(snapshot('tree'));
    expect([await contentAt(farPort(), 'files/old/edited'), await contentAt(farPort(), 'files/old/deleted')]).toEqual([
      'old',
      'gone',
    ]);
  });

  it('adds, lists, copies, moves and removes objects', async () => {
    for (const name of ['a', ODD_NAME]) write(`few/${name}`, 'text');
    await mts('mirror few far/files/few');
    await mts('pipe far/files/few/b');
    await mts('cp --no-overwrite few/a far/files/few/c');
    await mts('cp --no-overwrite few/a far/files/few/b');
    await mts('cp -r --preserve far/files/few/ far/files/copy/');
    await mts('mv far/files/copy/b far/files/copy/d');
    const listed = (await mts('ls -r --json far/files/copy/')).trim().split('\n');
    expect(listed.map((line) => (JSON.parse(line) as { key: string }).key)).toEqual(['a', 'c', 'd', ODD_NAME]);
    expect(await mts('cat far/files/copy/d')).toBe('piped');
    expect(JSON.parse(await mts('stat --json far/files/copy/d'))).toMatchObject({ size: 5 });
    await mts('rm -r --force far/files/copy/');
    expect(await contentAt(farPort(), `files/copy/${ODD_NAME}`)).toBeUndefined();
    const { code, stderr } = await run('ls', 'far/missing-bucket');
    expect([code, stderr]).toEqual([1, expect.stringMatching(/does not exist|NoSuchBucket/)]);
  });

  it('mirror and mv keep tags, and fail instead of dropping them if the provider has no tags', async () => {
    for (const name of ['a', 'b'])
      await send(ownPort, 'PUT', pathOf(`files/tagged/${name}`), name, { 'x-amz-tagging': 'keep=forever' });
    await mts('mirror --preserve own/files/tagged far/files/tagged', hasTags ? 0 : 1);
    await mts('mirror --preserve --overwrite own/files/tagged far/files/tagged', hasTags ? 0 : 1);
    expect(await contentAt(farPort(), 'files/tagged/b')).toBe('b');
    const { code } = await run('mv', 'own/files/tagged/a', 'far/files/moved');
    expect([code, await contentAt(ownPort, 'files/tagged/a')]).toEqual(hasTags ? [0, undefined] : [1, 'a']);
    if (!hasTags) return;
    await mts('mv --preserve far/files/moved far/files/again');
    await mts('mv --attr Cache-Control=no-cache far/files/again far/files/once-more');
    await mts('mv far/files/once-more own/files/returned');
    expect([await tagsAt(farPort(), 'files/tagged/b'), await tagsAt(ownPort, 'files/returned')]).toEqual([
      ['forever'],
      ['forever'],
    ]);
  });

  it('downloads an object with Content-Encoding: gzip as it is stored', async () => {
    const bytes = gzipSync('script '.repeat(1000));
    await send(farPort(), 'PUT', pathOf('files/site/app.js'), bytes, { 'content-encoding': 'gzip' });
    await mts('mirror far/files/site site');
    await mts('cp far/files/site/app.js app.js');
    expect([fs.readFileSync(path('site/app.js')), fs.readFileSync(path('app.js'))]).toEqual([bytes, bytes]);
  });

  it('lists and removes an incomplete upload by its name', async () => {
    // MinIO lists only the uploads of one whole key.
    const name = 'files/open/é+%41:a';
    await send(farPort(), 'POST', pathOf(name, { uploads: '' }));
    await run(...`rm --force --incomplete --older-than 1d far/${name}`.split(' '));
    expect(await mts(`ls --incomplete far/${name}`)).toContain(' é+%41:a\n');
    await mts(`rm --force --incomplete far/${name}`);
    expect(
      elements(
        (await send(farPort(), 'GET', pathOf('files', { uploads: '', prefix: name.slice('files/'.length) }))).body,
        'UploadId',
      ),
    ).toEqual([]);
  });

  it('signs a custom x-amz- header', async () => {
    await mts('ls -H X-Amz-Request-Payer:requester far/files');
  });

  if (hasVersions)
    it('copies all versions to a server without a KMS', async () => {
      for (const port of [farPort(), ownPort]) {
        await send(port, 'PUT', pathOf('history'));
        await send(port, 'PUT', pathOf('history', { versioning: '' }), VERSIONING);
      }
      const names = Array.from({ length: versionCount - 2 }, (_, index) => `history/${ODD_NAME}/${index}`);
      await forEachParallel(names, 8, async (name) => void (await send(farPort(), 'PUT', pathOf(name), '')));
      for (const content of ['one', 'two']) await send(farPort(), 'PUT', pathOf('history/é-last'), content);
      await mts('mirror --versions far/history own/history');
      await mts('diff --versions --exit-code far/history own/history');
      expect((await mts('ls -r --versions own/history')).trim().split('\n')).toHaveLength(versionCount);
    });
}
