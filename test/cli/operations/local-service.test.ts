import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { findLocalService } from '../../../src/cli/operations/session/local-service.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { temporaryFolder } from '../../support/folders.js';

const folder = temporaryFolder('local-service');
afterAll(() => folder[Symbol.dispose]());
const at = (name: string): string => join(String(folder), name);
writeFileSync(at('password'), 'pa$$ "word\r\n');

const MINIO = '/etc/default/minio';
const serviceIn = (files: Record<string, string | Buffer>): ReturnType<typeof findLocalService> =>
  findLocalService((path) => Promise.resolve(Buffer.from(files[path] ?? '')));

/** 203.0.113.0/24 is reserved for examples. Finding a cluster's nodes sends no request. */
const VOLUMES = 'MINIO_VOLUMES="https://203.0.113.{1...2}/d{1...2} https://127.0.0.1/e{1...2}"';
const START = `${VOLUMES}\nMINIO_OPTS="--address :9100"\nMINIO_ROOT_USER=operator\n`;
const PLAIN = `${START}MINIO_ROOT_PASSWORD='pa$$ "word'\n`;

it.each([
  ['single quotes', PLAIN],
  ['escapes in double quotes', `${START}MINIO_ROOT_PASSWORD="pa\\$\\$ \\"word"`],
  ['export', PLAIN.replace(/^M/gm, 'export M')],
  ['a byte-order mark and CRLF', `\uFEFF${PLAIN.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\uFEFF${PLAIN}`, 'utf16le')],
  ['a continued line with CRLF', PLAIN.replace(' https', ' \\\r\n  https')],
  ['comments', `# C:\\\n${PLAIN.replace(/\n/g, ' # note\n')}#MINIO_ROOT_USER=former\n`],
  ['a password file', `${START}MINIO_ROOT_PASSWORD_FILE=${at('password')}\nMINIO_KMS_SECRET_KEY_FILE=${at('lost')}`],
  ['the names of 2017', PLAIN.replace('ROOT_USER', 'ACCESS_KEY').replace('ROOT_PASSWORD', 'SECRET_KEY')],
  ['MINIO_CONFIG_ENV_FILE', 'MINIO_CONFIG_ENV_FILE=/more'],
])('finding the local service reads the same nodes and credentials from a file with %s', async (_, text) => {
  expect(await serviceIn({ [MINIO]: text, '/more': PLAIN })).toMatchObject({
    alias: { url: 'https://127.0.0.1:9100', accessKey: 'operator', secretKey: 'pa$$ "word', source: MINIO },
    nodes: ['https://127.0.0.1:9100', 'https://203.0.113.1:9100', 'https://203.0.113.2:9100'],
    folders: ['/e1', '/e2'],
  });
});

it('finding the local service prefers /etc/default/minio to /etc/default/mts unless mts.service is enabled', async () => {
  const files = { [MINIO]: PLAIN, '/etc/default/mts': PLAIN };
  expect((await serviceIn(files))?.alias.source).toBe(MINIO);
  const enabled = { ...files, '/etc/systemd/system/multi-user.target.wants/mts.service': '[Unit]' };
  expect((await serviceIn(enabled))?.alias.source).toBe('/etc/default/mts');
});

it.each([
  [START, 'does not give both'],
  [`${START}MINIO_ROOT_PASSWORD_FILE=${at('lost')}`, 'cannot be read'],
  [`${VOLUMES}\nMINIO_CONFIG_ENV_FILE=/unreadable`, 'does not give both'],
])('finding the local service does not replace missing credentials with the default ones: %j', async (text, reason) => {
  await expect(serviceIn({ [MINIO]: text })).rejects.toThrow(reason);
});

it('finding the local service uses TLS for a single node that has a certificate, and trusts that certificate', async () => {
  mkdirSync(at('certs'));
  writeFileSync(at('certs/public.crt'), one.cert);
  const service = await serviceIn({ [MINIO]: `MINIO_VOLUMES=/data\nMINIO_OPTS="--certs-dir ${at('certs')}"` });
  expect(service).toMatchObject({ nodes: ['https://localhost:9000'], authorities: [one.cert.trim()] });
});
