import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { assess } from '../../../src/cli/doctor/migration/assess.js';
import { DIFFERENCES } from '../../../src/cli/doctor/migration/differences.js';
import type { Inventory } from '../../../src/cli/doctor/migration/inventory.js';
import { BUILT_IN_DOCUMENTS } from '../../../src/shared/policy/built-in.js';

const allow = (Action: string, name = 'docs/*', key?: string, operator = 'StringEquals', value = 'AES256'): object => ({
  Statement: [
    {
      Effect: 'Allow',
      Action,
      Resource: `arn:aws:s3:::${name}`,
      ...(key && { Condition: { [operator]: { [key]: value } } }),
    },
  ],
});

const affected = (inventory: Partial<Inventory>): string[][] => {
  const uses = assess({ backend: 'erasure', gaps: [], ...inventory } as Inventory);
  return DIFFERENCES.filter(({ affects }) => affects !== undefined).map(({ subject }) =>
    uses.filter(({ feature }) => feature === subject).flatMap(({ usedBy }) => usedBy),
  );
};

it('the migration check names the policies and settings that each difference from MinIO affects', () => {
  const policies = {
    helpDesk: allow('admin:CreateUser', '*'),
    sites: allow('admin:SiteReplicationAdd', '*'),
    jobs: allow('admin:StartBatchJob', '*'),
    importer: {
      Statement: [
        { Effect: 'Allow', Action: 'admin:ImportBucketMetadata' },
        { Effect: 'Deny', Action: 's3:*', Resource: '*' },
      ],
    },
    encrypted: allow('s3:*', 'docs/*', 's3:x-amz-server-side-encryption'),
    tagged: allow('s3:GetObject', 'docs/*', 's3:ExistingObjectTag/team'),
    copier: allow('s3:PutObject', 'docs/*', 's3:x-amz-copy-source', 'StringLike', 'docs/*'),
    retainer: allow(
      's3:PutObjectRetention',
      'docs/*',
      's3:object-lock-remaining-retention-days',
      'NumericLessThan',
      '10',
    ),
    office: allow('s3:GetObject', 'docs/*', 'aws:SourceIp', 'IpAddress', '10.0.0.0/8'),
    home: allow('s3:GetObject', 'docs/${jwt:preferred_username}/*'),
    folder: allow('s3:PutObject', 'docs/reports'),
  };
  const variable = 'MINIO_IDENTITY_OPENID_CONFIG_URL_company';
  const providers = [variable, 'identity_ldap'];
  expect(
    affected({
      policies: new Map(Object.entries(policies)),
      buckets: [
        { name: 'plain', documents: new Map() },
        {
          name: 'vault',
          documents: new Map([['ObjectLockConfigXML', '<ObjectLockEnabled>Enabled</ObjectLockEnabled>']]),
        },
      ],
      environment: { [variable]: 'https://login.example.com/', MINIO_IDENTITY_TLS_ENABLE: 'on' },
      settings: { identity_ldap: { _: [{ key: 'server_addr', value: 'ldap.example.com:636' }] } },
    }),
  ).toEqual([
    ...[
      'helpDesk',
      'sites',
      'jobs',
      'importer',
      'encrypted',
      'encrypted',
      'tagged',
      'copier',
      'retainer',
      'office',
      'home',
      'folder',
    ].map((name) => [name]),
    ['MINIO_IDENTITY_TLS_ENABLE'],
    providers,
    [variable],
    ['identity_ldap'],
    providers,
    ['vault'],
  ]);
});

it('the migration check reports no built-in policy as affected', () => {
  expect(affected({ policies: new Map(Object.entries(BUILT_IN_DOCUMENTS)) }).flat()).toEqual([]);
});

it('the migration check covers every list of differences from MinIO in the manual', () => {
  const docs = join(import.meta.dirname, '../../../docs');
  const uncovered = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter((page) => {
    const text = page.endsWith('.md') ? readFileSync(join(docs, page), 'utf8') : '';
    return text.includes('# Differences from MinIO') && !/<!-- \w+ differences -->/.test(text);
  });
  expect(uncovered).toEqual([]);
});

it.each(['s3-compatibility', 's3-select', 'metrics'])(
  'the migration check reports each difference from MinIO that %s.md lists',
  (page) => {
    const text = readFileSync(join(import.meta.dirname, `../../../docs/reference/${page}.md`), 'utf8');
    const rows = (text.split('## Differences from MinIO')[1]?.split('\n## ')[0] ?? '').matchAll(
      /^\| (.*?) \| .*\n(?!\|-)/gm,
    );
    const documented = [...rows].map(([, subject = '']) => subject.replaceAll('\\', ''));
    const reported = assess({ backend: 'erasure', gaps: [] } as unknown as Inventory).find(({ note }) =>
      note.includes(page),
    );
    expect(reported?.cases?.map(({ subject }) => subject)).toEqual(documented);
  },
);
