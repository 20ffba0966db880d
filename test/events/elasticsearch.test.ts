// @module-tag system
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { describeEventTarget, trial } from '../contracts/event-target.js';
import { describeKeptObjects } from '../contracts/kept-objects.js';
import { OpenSearch } from './services/opensearch.js';

describe.runIf(OpenSearch.isThere)('elasticsearch', { tags: ['long'] }, () => {
  let server: OpenSearch;
  beforeAll(async () => {
    server = await OpenSearch.start();
  });
  afterAll(() => server[Symbol.asyncDispose]());

  describeKeptObjects(
    'elasticsearch',
    () => ({ ...server.settings, format: 'namespace', index: 'objects' }),
    () => server.objects('objects'),
  );

  it('names documents of objects as MinIO does', async () => {
    const names = (await server.documents('objects')).map(({ _id }) => _id);
    // Of photos/replaced, by MinIO's own package.
    expect(names).toContain('vlbztSwSOiZMKHK7H0URW7Rdcqg4Wnzkh4v4K2oFVgI=');
  });

  it('says what is wrong with its settings', async () => {
    await server.ask('PUT', '/other', { mappings: { properties: { Records: { type: 'keyword' } } } });
    const guarded = createServer((_, response) => response.writeHead(401).end());
    await new Promise<void>((resolve) => guarded.listen(0, '127.0.0.1', resolve));
    const { port } = guarded.address() as AddressInfo;
    const wrong: readonly (readonly [settings: Record<string, string>, sentence: string])[] = [
      [
        { url: `http://127.0.0.1:${port}`, username: 'ada', password: 'secret' },
        'Elasticsearch does not take `username` and `password`: correct them',
      ],
      [{ url: '' }, '`url` is missing: set it to an address like http://HOST:9200'],
      [{ username: 'ada' }, '`username` and `password` belong together: set both, or neither'],
      [
        { url: 'http://127.0.0.1:1' },
        '127.0.0.1:1 cannot be reached: nothing listens there: start the service, or correct its address',
      ],
      [
        { url: `https://127.0.0.1:${server.port}` },
        `127.0.0.1:${server.port} cannot be reached: it speaks no TLS there: go without, or correct its address`,
      ],
      [{ index: 'other' }, 'there is another index of that name, which takes no events: set `index` to another one'],
      [{ index: 'Events' }, 'Elasticsearch refuses (Invalid index name [Events], must be lowercase)'],
      [{ index: 'a,b' }, '`index` is "a,b": it must be the name of one index, such as events'],
    ];
    for (const [settings, sentence] of wrong)
      await expect(trial('elasticsearch', { ...server.settings, ...settings })).rejects.toThrow(new Error(sentence));
    guarded.close();
  });

  describeEventTarget('elasticsearch', () => Promise.resolve(server));
});
