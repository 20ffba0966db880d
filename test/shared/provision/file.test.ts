import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { risksOf } from '../../../src/shared/provision/buckets/risks.js';
import { readProvisioningFile, type Declared } from '../../../src/shared/provision/index.js';
import { temporaryFolder } from '../../support/folders.js';

const folder = temporaryFolder('provisioning-file');
afterAll(() => folder[Symbol.dispose]());

function save(name: string, content: string | Buffer): string {
  writeFileSync(join(String(folder), name), content);
  return join(String(folder), name);
}
const read = async (content: string | Buffer, variables = {}): Promise<Declared> =>
  (await readProvisioningFile(save('storage.yaml', content), variables)).declared;

const withSecret = (secret: string): string => `users:\n  - accessKey: app\n    secretKey: ${secret}\n`;
const withRule = (rule: string): string =>
  `buckets:\n  - name: logs\n    lifecycle:\n      Rules:\n        - {Status: Enabled, ${rule}}\n`;
const POLICY =
  '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::home/${aws:username}/*"]}]}';
const PLAIN = withSecret('00123456') + withRule('Expiration: {Days: 7}');

it.each([
  ['CRLF', PLAIN.replaceAll('\n', '\r\n')],
  ['CR', PLAIN.replaceAll('\n', '\r')],
  ['a byte order mark', `\uFEFF---\n${PLAIN}`],
  ['UTF-16', Buffer.from(`\uFEFF${PLAIN}`, 'utf16le')],
  [
    'anchors',
    `x-a: &a {accessKey: other, secretKey: 00123456}\nx-d: &d 7\nusers: [{accessKey: app, <<: *a}]\n${withRule('Expiration: {Days: *d}')}`,
  ],
  ['a number from a variable', PLAIN.replace('7', '$(env:DAYS)')],
  ['an unset variable in a comment', `# $(env:UNSET)\n${PLAIN}`],
])('mts apply reads a file with %s like a plain one', async (_, content) => {
  expect(await read(content, { DAYS: '7' })).toEqual(await read(PLAIN));
});

it.each([
  ...['00123456', '12345678901234567890', '1.200000', '0x00ff00ff', '2030-01-01'].map((text) => [text, text]),
  ['$(env:ODD)', '"a": [b] #c $(env:D)'],
  ['$(file:$(env:FILE))', 'from a file'],
  ['$(url:file://$(env:FILE))', 'from a file'],
  ['$$(env:ODD)', '$(env:ODD)'],
  ['$(base64Decoder:$(base64Encoder:pässword))', 'pässword'],
  ['$(urlDecoder:a+b%2F)$(urlEncoder:a b/*~)', 'a b/a+b%2F%2A~'],
])('mts apply reads the secret key %s as text, and resolves its references', async (written, secretKey) => {
  const variables = { ODD: '"a": [b] #c $(env:D)', FILE: save('secret', '\uFEFFfrom a file\r\n') };
  expect((await read(withSecret(written), variables)).users.get('app')).toEqual({ secretKey });
});

it('mts apply takes a whole document from a URL, and leaves policy variables as they are', async () => {
  const server = createServer(({ url }, response) => response.writeHead(url === '/' ? 200 : 404).end(POLICY));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const file = (path: string): string =>
    `policies: [{name: home, policy: $(url:http://127.0.0.1:${(server.address() as AddressInfo).port}${path})}]`;
  expect((await read(file('/'))).policies.get('home')?.policy).toEqual(JSON.parse(POLICY));
  await expect(read(file('/other'))).rejects.toThrow('status 404');
});

const bomb = Array.from({ length: 9 }, (_, level) => `x-${level + 1}: &a${level + 1} [${`*a${level}, `.repeat(9)}]`);

it.each([
  [
    'storage.yaml, line 3: users[0].secretkey: unknown field; did you mean "secretKey"?',
    withSecret('hunter22').replace('secretKey', 'secretkey'),
  ],
  ['line 5: buckets[0].lifecycle.Rules[0].Fliter: unknown field; did you mean "Filter"?', withRule('Fliter: {}')],
  ['policies: has no value; write [] for an empty list', 'users: [{accessKey: app, policies: }]'],
  ['policy: has no value; write {} to remove the setting', 'buckets: [{name: files, policy: }]'],
  ['lifecycle: has no value; write {} to remove the setting', 'buckets: [{name: files, lifecycle: }]'],
  ['Filter.Prefix: has no value', withRule('Filter: {Prefix: }, Expiration: {Days: 1}')],
  ['line 3: users[0].secretKey: the environment variable UNSET is not set', withSecret('$(env:UNSET)')],
  ['EMPTY is empty', withRule('Prefix: $(env:EMPTY), Expiration: {Days: 1}')],
  ...['${APP_SECRET}', 'pre-${APP:-x}', '$app_secret'].map((text) => ['write $(env:NAME)', withSecret(text)]),
  ['unknown reference', withSecret('a$(hunter22)')],
  ['8 to 1024 characters', withSecret('true')],
  ...['*', '!', '&', '#', '@', 'a: '].map((start) => ['quote text', withSecret(`${start}hunter22`)]),
  ['a field is malformed', 'users: [{accessKey: app, secretKey: 12345678,hunter22}]'],
  ['line 4: users[1].accessKey: the user app is declared twice', `${withSecret('hunter22')}  - accessKey: app`],
  ['line 4: users: duplicate field', withSecret('hunter22').repeat(2)],
  ['multiple docs', `${PLAIN}---\n${PLAIN}`],
  ['did you mean "s3:GetObject"?', `policies: [{name: home, policy: ${POLICY.replace('s3:*', 's3:GetObjet')}}]`],
  ['buckets[0].policy.Statement[0]', `buckets: [{name: logs, policy: ${POLICY}}]`],
  ['at least one statement', 'accessKeys: [{accessKey: KEY, user: app, policy: {Version: 2012-10-17, Statement: []}}]'],
  ['line 1: invalid YAML: remove the Markdown fence', `\`\`\`yaml\n${PLAIN}`],
  ['line 1: invalid YAML: a comment must start with #', '// users\n{\n"users": []\n}'],
  ['line 2: invalid YAML: replace the no-break space', PLAIN.replace(': app', ':\u00a0app')],
  ['the file is empty', '# users:'],
  ['larger than 4 MiB', '#'.repeat(5 * 2 ** 20)],
  ['the limit is 32 levels', '['.repeat(100_000)],
  ['too deep nesting through an alias', 'users: &a [*a]'],
  ['at most 100000 aliases', ['x-0: &a0 a', ...bomb].join('\n')],
])(
  'mts apply refuses an invalid file with an error that contains "%s" and shows no secret',
  async (message, content) => {
    const error = String(await read(content, { EMPTY: '' }).then(() => 'accepted', String));
    expect(error).toContain(message);
    expect(error).not.toContain('hunter22');
  },
);

it('mts apply reads 2,000 users that share an anchor', async () => {
  const users = Array.from({ length: 2000 }, (_, index) => `- {accessKey: user${index}, policies: *p}`);
  expect((await read(['x-p: &p [readonly]', 'users:', ...users].join('\n'))).users.size).toBe(2000);
});

it.each([
  [{ Expiration: { Days: 60 } }, false],
  [{ Filter: { Prefix: 'logs/old/' }, ID: 'renamed' }, false],
  [{ Expiration: { Days: 1 }, Status: 'Disabled' }, false],
  [{ Expiration: { Days: 29 } }, true],
  [{ Filter: { Prefix: 'log' } }, true],
  [{ Expiration: { Days: 30, ExpiredObjectAllVersions: true } }, true],
  [{ NoncurrentVersionExpiration: { NoncurrentDays: 90 } }, true],
])('mts apply treats a lifecycle change as risky only if it can expire more objects: %j', (change, isRisky) => {
  const rule = { Status: 'Enabled', Filter: { Prefix: 'logs/' }, Expiration: { Days: 30 } };
  expect(risksOf({ lifecycle: { Rules: [rule] } }, { lifecycle: { Rules: [{ ...rule, ...change }] } }).length > 0).toBe(
    isRisky,
  );
});

it('mts apply asks for a confirmation before the lifecycle rule that keeps the most noncurrent versions is removed or moved down, because MinIO obeys only the first such rule', () => {
  const keeping = (...counts: number[]) => ({
    lifecycle: {
      Rules: counts.map((NewerNoncurrentVersions) => ({
        Status: 'Enabled',
        NoncurrentVersionExpiration: { NewerNoncurrentVersions },
      })),
    },
  });
  expect(
    [keeping(1), keeping(1, 5), keeping(5), keeping(5, 1)].map((after) => risksOf(keeping(5, 1), after).length),
  ).toEqual([1, 1, 0, 0]);
});
