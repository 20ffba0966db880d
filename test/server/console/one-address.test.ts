// @module-tag system
/** One address serves the console to browsers and the S3 API to other clients. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { MTS } from '../../support/servers/server-process.js';
import { openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

const PYTHON = join(import.meta.dirname, '../../../node_modules/.cache/test-python/bin/python');
const BOTO3 = `import boto3, sys
print([bucket['Name'] for bucket in boto3.client('s3', endpoint_url=sys.argv[1]).list_buckets()['Buckets']])`;

let server: RunningServer;
beforeAll(async () => {
  server = await startServer();
  const root = new Visitor(server.url);
  await root.logIn(server.accessKey, server.secretKey);
  await root.call('s3/papers', { method: 'PUT' });
});
afterAll(() => server.close());

async function run(program: string, ...args: readonly string[]): Promise<string> {
  const { url, accessKey, secretKey } = server;
  const keys = {
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_DEFAULT_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    MC_HOST_srv: url.replace('//', `//${accessKey}:${secretKey}@`),
  };
  return (await promisify(execFile)(program, args, { env: { ...process.env, ...keys } })).stdout;
}

it('a browser gets the console', async () => {
  const browser = await openBrowser();
  const page = await openConsole(browser, server.url);
  await page.goto(server.url);
  await page.getByRole('button', { name: 'Log in' }).waitFor();
  expect(page.url()).toBe(server.url + ROOT);
  await browser.close();
});

it("curl reaches the S3 API on the console's address", async () => {
  expect(await run('curl', '-s', `${server.url}/`)).toContain('<Code>AccessDenied</Code>');
  const keys = ['--user', `${server.accessKey}:${server.secretKey}`, '--aws-sigv4', 'aws:amz:us-east-1:s3'];
  expect(await run('curl', '-s', ...keys, `${server.url}/`)).toContain('<Name>papers</Name>');
});

it("the AWS CLI reaches the S3 API on the console's address", { tags: ['soak'] }, async () => {
  expect(await run(PYTHON, '-m', 'awscli', 's3', 'ls', '--endpoint-url', server.url)).toMatch(/ papers$/m);
});

it("boto3 reaches the S3 API on the console's address", { tags: ['soak'] }, async () => {
  expect(await run(PYTHON, '-c', BOTO3, server.url)).toBe("['papers']\n");
});

it("mts reaches the S3 API on the console's address", async () => {
  expect(await run(process.execPath, MTS, 'ls', 'srv')).toContain('papers/');
});
