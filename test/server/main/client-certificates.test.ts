// @module-tag system
/** Clients that sign in with a certificate. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { Log } from '../../../src/shared/base/index.js';
import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import { temporaryFolder } from '../../support/folders.js';
import { one } from '../../support/fixtures/test-certificates.js';

interface Pair {
  readonly cert: Buffer;
  readonly key: Buffer;
}

const folder = temporaryFolder('certificates');
const warnings: string[] = [];
const log: Log = {
  info: () => {},
  warn: (message, fields) => warnings.push(JSON.stringify({ message, ...fields })),
  error: (message) => warnings.push(message),
};

/** Signed by `issuer`, or by itself. */
function newPair(name: string, subject: string, extension: string, issuer?: string): Pair {
  const at = (end: string, of = name): string => join(String(folder), `${of}.${end}`);
  const openssl = (...args: string[]): void => void execFileSync('openssl', args, { stdio: 'pipe' });
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', at('key')];
  if (issuer === undefined) openssl('req', '-x509', ...key, '-subj', subject, '-out', at('crt'), '-days', '9');
  else {
    writeFileSync(at('ext'), extension);
    openssl('req', ...key, '-subj', subject, '-out', at('csr'));
    const signer = ['-CA', at('crt', issuer), '-CAkey', at('key', issuer), '-CAcreateserial'];
    openssl('x509', '-req', '-in', at('csr'), ...signer, '-extfile', at('ext'), '-days', '9', '-out', at('crt'));
  }
  return { cert: readFileSync(at('crt')), key: readFileSync(at('key')) };
}

let server: OpenServer;
const pairs = new Map<string, Pair>();
beforeAll(async () => {
  const [authority] = [newPair('ours', '/CN=ours', ''), newPair('theirs', '/CN=theirs', '')];
  const [forClients, forServers] = ['extendedKeyUsage=clientAuth', 'extendedKeyUsage=serverAuth'];
  for (const [name, subject, extension, issuer] of [
    ['good', '/O=Example/CN=readwrite', forClients, 'ours'],
    ['foreign', '/CN=readwrite', forClients, 'theirs'],
    ['server', '/CN=readwrite', forServers, 'ours'],
    ['authority', '/CN=readwrite', 'basicConstraints=CA:TRUE', 'ours'],
    ['nameless', '/O=Example', forClients, 'ours'],
    ['without a policy', '/CN=nobody', forClients, 'ours'],
    ['many', '/CN=readwrite,consoleAdmin', forClients, 'ours'],
  ] as const)
    pairs.set(name, newPair(name.replaceAll(' ', '-'), subject, extension, issuer));
  server = await openServer({
    drives: [join(String(folder), 'drive')],
    address: '127.0.0.1:0',
    accessKey: 'test-operator',
    secretKey: 'test-operator-secret',
    certificate: { cert: Buffer.from(one.cert), key: Buffer.from(one.key) },
    authorities: [authority.cert.toString()],
    environment: { MINIO_IDENTITY_TLS_ENABLE: 'on' },
    allowRootDrive: true,
    log,
  });
});
afterAll(async () => {
  await server.close(1000);
  folder[Symbol.dispose]();
});

async function signIn(name: string): Promise<{ readonly status: number; readonly xml: string }> {
  const { cert, key } = pairs.get(name) ?? {};
  const agent = new Agent({ ca: one.cert, cert, key });
  const path = '/?Action=AssumeRoleWithCertificate&Version=2011-06-15&DurationSeconds=3600';
  return new Promise((resolve, reject) => {
    const asked = request({ port: server.port, host: '127.0.0.1', method: 'POST', path, agent }, (response) => {
      let xml = '';
      response.on('data', (chunk: Buffer) => (xml += chunk.toString()));
      response.on('end', () => {
        agent.destroy();
        resolve({ status: response.statusCode ?? 0, xml });
      });
    });
    asked.on('error', reject).end();
  });
}

const valueOf = (xml: string, name: string): string => new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1] ?? '';

describe('a client with a certificate', () => {
  it('has the policy that the certificate names', async () => {
    const { status, xml } = await signIn('good');
    expect(status, xml).toBe(200);
    const client = new S3Client({
      endpoint: `https://127.0.0.1:${server.port}`,
      region: 'us-east-1',
      requestHandler: { httpsAgent: new Agent({ ca: one.cert }) },
      credentials: {
        accessKeyId: valueOf(xml, 'AccessKeyId'),
        secretAccessKey: valueOf(xml, 'SecretAccessKey'),
        sessionToken: valueOf(xml, 'SessionToken'),
      },
    });
    expect((await client.send(new ListBucketsCommand())).Buckets ?? []).toEqual([]);
    client.destroy();
  });

  it.each([
    ['foreign', 'InvalidClientCertificate', /is not trusted/],
    ['server', 'InvalidClientCertificate', /is not trusted: .*purpose/i],
    ['authority', 'InvalidClientCertificate', /not valid for client authentication/],
    ['nameless', 'InvalidClientCertificate', /no common name/],
    ['without a policy', 'InvalidParameterValue', /has no policy .* nobody/],
    ['many', 'InvalidParameterValue', /has no policy/],
    ['none at all', 'MissingParameter', /did not send a certificate/],
  ])('is refused if the certificate is %s', async (name, code, reason) => {
    const { status, xml } = await signIn(name);
    expect([status, valueOf(xml, 'Code')], xml).toEqual([400, code]);
    expect(valueOf(xml, 'Message')).toMatch(reason);
  });
});
