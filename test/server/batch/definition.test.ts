import { describe, expect, it } from 'vitest';

import { readDefinition } from '../../../src/server/batch/definition/definition.js';
import { definitionDocument } from '../../../src/server/batch/definition/stored.js';
import { ruleFor } from '../../../src/server/batch/filter.js';
import type { Version } from '../../../src/shared/format/index.js';
import { TEMPLATES } from '../../../src/cli/operations/batch/templates.js';

const NOW_MS = Date.parse('2030-01-01T00:00:00Z');
const read = (text: string): ReturnType<typeof readDefinition> => readDefinition(Buffer.from(text), NOW_MS);
const expire = (rule: string): string =>
  `expire:\n  apiVersion: v1\n  bucket: logs\n  rules:\n    - type: object\n      ${rule}\n`;
const replicate = (source: string, target: string): string =>
  `replicate:\n  apiVersion: v1\n  source: {type: minio, bucket: one${source}}\n  target: {type: s3, bucket: two${target}}\n`;
const REMOTE = ', endpoint: "http://127.0.0.1:9", credentials: {accessKey: a, secretKey: hunter2}';

describe('a job definition', () => {
  it.each([...TEMPLATES])('is valid as the %s template, with and without its optional fields', (type, template) => {
    const text = template.replaceAll(/[A-Z-]*BUCKET/g, 'bucket');
    expect(read(text).definition.type).toBe(type);
    const { definition } = read(text.replaceAll(/^( *)# ( *(?:- )?[a-z]\w*:)/gm, '$1$2'));
    expect(definition.notify).toEqual({ endpoint: 'https://hooks.example.com/batch', token: 'Bearer TOKEN' });
  });

  it('converts durations, times and sizes, and keeps other scalars as text', () => {
    const rule =
      'olderThan: 1d12h\n      name: 010\n      createdBefore: 2029-12-31\n      size: {lessThan: 1.5KiB}\n      purge:';
    expect(read(expire(rule)).definition).toMatchObject({
      prefixes: [''],
      rules: [{ olderThan: 36 * 3_600_000, name: '010', createdBefore: NOW_MS - 86_400_000, size: { lessThan: 1536 } }],
    });
  });

  it('ignores the leading slash of a prefix, and refuses a prefix or name that no key can have', () => {
    expect(read(replicate(', prefix: [/logs/, logs/a, .]', REMOTE)).definition.prefixes).toEqual(['.', 'logs/']);
    for (const prefix of ['./logs', 'a//b', 'a/../b'])
      expect(() => read(replicate(`, prefix: ${prefix}`, REMOTE))).toThrow(/no key can begin with/);
    expect(() => read(replicate('', `, prefix: ../a${REMOTE}`))).toThrow(/no key can begin with/);
    expect(() => read(expire('name: /logs/*'))).toThrow(/no key begins with a slash/);
    expect(() => read(`${expire('name: a')}  prefix: /`)).toThrow(/would match every key/);
  });

  it.each([...TEMPLATES])(
    'of the %s template is read back from its stored form, and refused if that form is damaged',
    (_, template) => {
      const text = template.replaceAll(/[A-Z-]*BUCKET/g, 'bucket').replaceAll(/^( *)# ( *(?:- )?[a-z]\w*:)/gm, '$1$2');
      const { definition } = read(text);
      const decode = (value: object): unknown => definitionDocument.decode(Buffer.from(JSON.stringify(value)), 'job');
      expect(decode(definition)).toEqual(definition);
      expect(() => decode({ ...definition, prefixes: [] })).toThrow(/is corrupt/);
      expect(() => decode({ ...definition, version: 2 })).toThrow(/has version 2/);
    },
  );

  it('with the size filter greaterThan: 0 expires an object of one byte, but not an empty one', () => {
    const { definition } = read(`${expire('size: {greaterThan: 0}')}  prefix: ""`);
    const rules = definition.type === 'expire' ? definition.rules : [];
    const fields = { kind: 'object', modTimeNs: 1n, metaUser: new Map(), metaSys: new Map(), parts: [] };
    const matches = (size: number): boolean =>
      ruleFor(rules, 'key', { ...fields, size } as unknown as Version, NOW_MS) !== undefined;
    expect([0, 1].map(matches)).toEqual([false, true]);
  });

  it('merges overlapping prefixes', () => {
    expect(read(replicate(', prefix: [b, a/1, a]', `, prefix: /x//y${REMOTE}`)).definition).toMatchObject({
      direction: 'push',
      keepsVersions: false,
      prefixes: ['a', 'b'],
      targetPrefix: 'x/y/',
    });
  });

  it('is shown without its secrets and comments, as text that parses to the same definition apart from the secrets', () => {
    const { definition, described } = read(`# hunter2\n${replicate(REMOTE, '')}`);
    expect(described).not.toContain('hunter2');
    expect(JSON.stringify(read(described).definition)).toBe(
      JSON.stringify(definition).replace('hunter2', '**REDACTED**'),
    );
  });

  it.each([
    [expire('olderThen: 7d'), /line 6: expire\.rules\[0\]\.olderThen: unknown field.*olderThan/],
    [expire('olderThan: 7'), /line 6: .*expected a duration/],
    [expire('olderThan: -7d'), /expected a duration/],
    [expire('olderThan:'), /expected a duration/],
    [expire('name:'), /expected a string/],
    [expire('tags:'), /line 6: expire\.rules\[0\]\.tags: expected/],
    [expire('metadata:'), /line 6: expire\.rules\[0\]\.metadata: expected/],
    [expire('size:'), /line 6: expire\.rules\[0\]\.size: expected/],
    [expire('name: ""'), /line 6: expire\.rules\[0\]\.name: an empty condition would match every key/],
    [expire('tags: []'), /tags: an empty condition/],
    [expire('metadata: []'), /metadata: an empty condition/],
    [expire('size: {}'), /size: an empty condition/],
    [expire('size: {lessThan: 0}'), /lessThan: no object is smaller/],
    [expire('size: {greaterThan: 0}').replace('object', 'deleted'), /a delete marker has no/],
    [`${expire('name: a')}  prefix:`, /line 7: expire\.prefix: expected/],
    [`${expire('name: a')}  prefix: []`, /prefix: an empty condition/],
    [`${expire('name: a')}  prefix: [a, ""]`, /prefix: an empty condition/],
    [expire('createdBefore: 2029-02-31'), /expected a time/],
    [expire('createdBefore: 2031-01-01'), /in the future/],
    [expire('purge: {retainVersions: -1}'), /expected a whole number/],
    [expire('size: {lessThan: 1KiB, greaterThan: 2KiB}'), /must be larger/],
    [expire('type: deleted'), /line 6: type: duplicate field/],
    [`${expire('name: a')}---\n${expire('name: b')}`, /multiple docs/],
    [expire('name: a') + replicate('', REMOTE), /exactly one of replicate/],
    [expire('name: *hunter2'), /alias/],
    [expire('name: !hunter2 a'), /invalid YAML/],
    [expire('name: a').replace('v1', 'v2'), /apiVersion/],
    [replicate('', ''), /exactly one of source and target/],
    [replicate(REMOTE, REMOTE), /exactly one of source and target/],
    [replicate('', ', endpoint: "http://a:hunter2@127.0.0.1"'), /without credentials/],
    [replicate('', ', endpoint: "http://127.0.0.1"'), /accessKey and secretKey are required/],
    ['keyrotate: {apiVersion: v1, bucket: abc, encryption: {type: sse-s3, key: a}}', /require the type sse-kms/],
    ['['.repeat(20_000), /invalid YAML/],
    ['', /expected an object/],
  ])(
    'is refused with the reason, and without its secrets, if it has an unknown field, an invalid value or invalid YAML (case %#)',
    (text, reason) => {
      expect(() => read(text)).toThrow(reason);
      expect(() => read(text)).not.toThrow(/hunter2/);
    },
  );
});
