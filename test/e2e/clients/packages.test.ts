// @module-tag system
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { minioJsSession } from './minio-js.js';

const run = promisify(execFile);
const folder = temporaryFolder('packages');
const certificate = join(folder.toString(), 'public.crt');
const PYTHON = join(import.meta.dirname, '../../../node_modules/.cache/test-python/bin/python');
const DOMAIN = 's3.test';

let servers: OpenServer[];
beforeAll(async () => {
  const key = join(folder.toString(), 'private.key');
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key, '-out', certificate, '-subj', `/CN=${DOMAIN}`, '-addext', `subjectAltName=DNS:${DOMAIN},DNS:*.${DOMAIN}`], { stdio: 'ignore' }); // prettier-ignore
  servers = await Promise.all(
    [undefined, { cert: readFileSync(certificate), key: readFileSync(key) }].map((certificate, number) =>
      openServer({
        drives: [1, 2, 3, 4].map((drive) => join(folder.toString(), `${number}-${drive}`)),
        address: '127.0.0.1:0',
        accessKey: ACCESS_KEY,
        secretKey: SECRET_KEY,
        certificate,
        allowRootDrive: true,
        environment: { MINIO_DOMAIN: DOMAIN },
        log: silentLog,
      }),
    ),
  );
});
afterAll(async () => {
  await Promise.all(servers.map((server) => server.close(1000)));
  folder[Symbol.dispose]();
});

/** Runs a client program, and expects it to succeed with the given output. */
async function expectSessions(command: string, args: string[], cwd?: string): Promise<void> {
  const env = { ...process.env, SSL_CERT_FILE: certificate };
  const { stdout } = await run(command, [...args, ACCESS_KEY, SECRET_KEY, ...urls()], { cwd, env });
  expect(stdout.trim()).toBe('everything held');
}

/** A developer's machine may lack a language's tools, but CI must have them. */
const has = (tool: string): boolean =>
  process.env['CI'] !== undefined || spawnSync(tool, ['version']).error === undefined;

const urls = (): string[] =>
  servers.map(({ scheme, port }) => `${scheme}://${scheme === 'http' ? '127.0.0.1' : DOMAIN}:${port}`);

describe('a client library completes a session of S3 operations, over HTTP and over TLS with virtual-hosted-style requests', () => {
  it('minio for JavaScript', { tags: ['soak'] }, async () => {
    for (const url of urls()) await minioJsSession(new URL(url), ACCESS_KEY, SECRET_KEY, readFileSync(certificate));
  });

  it('minio for Python', { tags: ['soak'] }, async () => {
    await expectSessions(PYTHON, [join(import.meta.dirname, 'minio-session.py')]);
  });

  // Their first run compiles the packages.
  it.runIf(has('go'))('minio-go', { tags: ['soak'], timeout: 600_000 }, async () => {
    await expectSessions('go', ['run', './minio-go'], join(import.meta.dirname, 'go'));
  });

  it.runIf(has('go'))('the AWS SDK for Go', { tags: ['soak'], timeout: 600_000 }, async () => {
    await expectSessions('go', ['run', './aws-sdk'], join(import.meta.dirname, 'go'));
  });

  it.runIf(has('mvn'))('the AWS SDK for Java', { tags: ['soak'], timeout: 600_000 }, async () => {
    const classpath = join(folder.toString(), 'classpath');
    await run('mvn', ['--quiet', '--batch-mode', '--file', join(import.meta.dirname, 'java'), 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath', `-Dmdep.outputFile=${classpath}`]); // prettier-ignore
    const trusted = join(folder.toString(), 'trusted.p12');
    const hosts = join(folder.toString(), 'hosts');
    execFileSync('keytool', ['-importcert', '-noprompt', '-file', certificate, '-keystore', trusted, '-storepass', 'changeit'], { stdio: 'ignore' }); // prettier-ignore
    writeFileSync(hosts, `127.0.0.1 ${DOMAIN} aws-sdk-java-session.${DOMAIN}\n`);
    await expectSessions('java', [
      // The JVM is short-lived, so its optimizing compiler would only cost time.
      '-XX:TieredStopAtLevel=1',
      `-Djdk.net.hosts.file=${hosts}`,
      `-Djavax.net.ssl.trustStore=${trusted}`,
      '-Djavax.net.ssl.trustStorePassword=changeit',
      '-cp',
      readFileSync(classpath, 'utf8'),
      join(import.meta.dirname, 'java/AwsSdk.java'),
    ]);
  });
});
