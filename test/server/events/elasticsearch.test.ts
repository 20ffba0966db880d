// @module-tag system
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { describeEventTarget, testConnection } from '../../support/contracts/event-target.js';
import { describeNamespaceFormat } from '../../support/contracts/namespace-format.js';
import { OpenSearch } from '../../support/services/opensearch.js';

describe.runIf(OpenSearch.isThere)('elasticsearch', { tags: ['long'] }, () => {
  let server: OpenSearch;
  beforeAll(async () => {
    server = await OpenSearch.start();
  });
  afterAll(() => server[Symbol.asyncDispose]());

  describeNamespaceFormat(
    'elasticsearch',
    () => ({ ...server.settings, format: 'namespace', index: 'objects' }),
    () => server.objects('objects'),
  );

  it('names documents of objects as MinIO does', async () => {
    const names = (await server.documents('objects')).map(({ _id }) => _id);
    // The document ID that MinIO's own Go package computes for photos/replaced.
    expect(names).toContain('vlbztSwSOiZMKHK7H0URW7Rdcqg4Wnzkh4v4K2oFVgI=');
  });

  it('reports invalid settings', async () => {
    await server.query('PUT', '/other', { mappings: { properties: { Records: { type: 'keyword' } } } });
    const guarded = createServer((_, response) => response.writeHead(401).end());
    await new Promise<void>((resolve) => guarded.listen(0, '127.0.0.1', resolve));
    const { port } = guarded.address() as AddressInfo;
    const wrong: readonly (readonly [settings: Record<string, string>, sentence: string])[] = [
      [
        { url: `http://127.0.0.1:${port}`, username: 'ada', password: 'secret' },
        'authentication failed: check `username` and `password`',
      ],
      [{ url: '' }, '`url` is not set: use a URL such as http://HOST:9200'],
      [{ username: 'ada' }, '`username` and `password` must be set together'],
      [
        { url: 'http://127.0.0.1:1' },
        'cannot connect to 127.0.0.1:1: connection refused: start the service or correct its address',
      ],
      [
        { url: `https://127.0.0.1:${server.port}` },
        `cannot connect to 127.0.0.1:${server.port}: the port does not use TLS: disable TLS or correct the address`,
      ],
      [{ index: 'other' }, 'the existing index cannot store events: set `index` to another name'],
      [{ index: 'Events' }, 'Elasticsearch error (Invalid index name [Events], must be lowercase)'],
      [{ index: 'a,b' }, '`index` is "a,b": it must be the name of one index, such as events'],
    ];
    for (const [settings, sentence] of wrong)
      await expect(testConnection('elasticsearch', { ...server.settings, ...settings })).rejects.toThrow(
        new Error(sentence),
      );
    guarded.close();
  });

  describeEventTarget('elasticsearch', () => Promise.resolve(server));
});
