import { expect, it } from 'vitest';
import { writeZip } from '../../../../src/shared/encoding/index.js';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { request, type RawResponse } from '../../../support/clients/requester.js';
import { openApiOn, onEachStore, type ApiFixture } from '../../../support/servers/api-fixture.js';

onEachStore((backend) => {
  it('lists and reads the files in a zip archive', async () => {
    const api: ApiFixture<ObjectStore> = await openApiOn(backend);
    const ask = (method: string, target: string, headers = {}, body?: Buffer): Promise<RawResponse> =>
      request(api.port, {
        method,
        target: `/zips${target}`,
        headers: { 'x-minio-extract': 'true', ...headers },
        ...(body && { body }),
        timeMs: Date.now(),
      });
    try {
      await api.store.makeBucket('zips', {});
      const files = ['docs/b', 'docs/a', 'top', 'empty'].map((name) => ({
        name,
        bytes: Buffer.from(name === 'empty' ? '' : `this is ${name}`),
      }));
      await ask('PUT', '/d/a.zip', {}, writeZip(files));
      await ask('PUT', '/d/none.zip', {}, Buffer.from('no archive'));

      const read = await ask('GET', '/d/a.zip/docs/a');
      expect([read.status, read.body]).toEqual([200, 'this is docs/a']);
      expect((await ask('HEAD', '/d/a.zip/top')).headers['content-length']).toBe('11');
      expect(await ask('GET', '/d/a.zip/empty')).toMatchObject({ status: 200, headers: { 'content-length': '0' } });
      expect(await ask('GET', '/d/a.zip/docs')).toMatchObject({ status: 404, code: 'NoSuchKey' });
      expect(await ask('GET', '/d/b.zip/docs/a')).toMatchObject({ status: 404, code: 'NoSuchKey' });
      expect(await ask('GET', '/d/a.zip/top', { range: 'bytes=0-1' })).toMatchObject({ status: 416 });
      expect(await ask('GET', '/d/none.zip/top')).toMatchObject({ status: 400, code: 'InvalidRequest' });

      const list = async (query: string): Promise<(string | undefined)[]> => {
        const { body } = await ask('GET', `?list-type=2&${query}`);
        return [...body.matchAll(/<(?:Key|Prefix)>([^<]+)</g)].slice(1).map(([, name]) => name);
      };
      expect(await list('prefix=d%2Fa.zip%2F&delimiter=%2F')).toEqual([
        'd/a.zip/empty',
        'd/a.zip/top',
        'd/a.zip/docs/',
      ]);
      expect(await list('prefix=d%2Fa.zip%2Fdocs%2F&max-keys=1')).toEqual(['d/a.zip/docs/a']);
      expect(await list('prefix=d%2Fa.zip%2Fdocs%2F&start-after=d%2Fa.zip%2Fdocs%2Fa')).toEqual(['d/a.zip/docs/b']);
      expect(await list('prefix=d%2Fb.zip%2F')).toEqual([]);
    } finally {
      await api.close();
    }
  });
});
