/**
 * Checks that a command that edits something changes only the fields that it names, by comparing the server's documents
 * before and after the command.
 */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';

import { IdentityCalls } from '../../../src/shared/client/identities/calls.js';
import { md5Header, parseResponse, S3, textOf, type XmlElement } from '../../../src/shared/client/index.js';
import { readZip } from '../../../src/shared/encoding/index.js';
import { runMts } from '../clients/mts.js';
import { policyOf, ROOT } from '../servers/access-fixture.js';
import { newSshKey, testFolder } from '../servers/sftp-fixture.js';
import { LdapServer } from '../services/ldap-server.js';
import { OpenIdProvider } from '../services/openid-provider.js';
import { WebhookReceiver } from '../services/webhook-receiver.js';
import type { EditGroup, StateName } from './edit-rows.js';

type Values = Readonly<Record<string, string>>;

export interface EditedServer {
  readonly url: string;
  /** MinIO shows most new settings only after a restart. */
  readonly loadSettings?: () => Promise<void>;
}

/**
 * Fields that comparisons ignore: format versions, modification times, measurements, and the signed copy of an access
 * key's fields.
 */
const VOLATILE =
  /^(?:version|updatedAt|ExpiryUpdatedAt|claims|latency|lastOnline|isOnline|totalDowntime|offlineCount)$/;
/** A lifecycle configuration that includes fields for which the commands have no flags. */
const LIFECYCLE = Buffer.from(`<LifecycleConfiguration>
  <Rule><ID>full</ID><Status>Enabled</Status>
    <Filter><And><Prefix>a</Prefix><Tag><Key>a</Key><Value>b</Value></Tag>
      <ObjectSizeGreaterThan>10</ObjectSizeGreaterThan><ObjectSizeLessThan>1000</ObjectSizeLessThan></And></Filter>
    <Expiration><Days>90</Days></Expiration>
    <Transition><Days>30</Days><StorageClass>WARM</StorageClass></Transition>
    <NoncurrentVersionExpiration><NoncurrentDays>80</NoncurrentDays>
      <NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration>
    <NoncurrentVersionTransition><NoncurrentDays>20</NoncurrentDays>
      <StorageClass>WARM</StorageClass></NoncurrentVersionTransition></Rule>
  <Rule><ID>other</ID><Status>Enabled</Status><Filter><Prefix>o</Prefix></Filter>
    <Expiration><Days>7</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>
    <DelMarkerExpiration><Days>6</Days></DelMarkerExpiration></Rule>
</LifecycleConfiguration>`);

/**
 * Flattens a document into one line `.PATH.VALUE` for each value. The order of a list is ignored, and its objects are
 * identified by their names.
 */
function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null)
    return String(value)
      .split(',')
      .map((one) => `${path}.${one}`);
  if (Array.isArray(value))
    return (value as Values[]).flatMap((one) =>
      fieldsOf(one, [path, one['targetbucket'] ?? one['name'] ?? []].flat().join('.')),
    );
  return Object.entries(value).flatMap(([name, one]) => (VOLATILE.test(name) ? [] : fieldsOf(one, `${path}.${name}`)));
}

function treeOf({ children, text: content }: XmlElement): unknown {
  const nameOf = (child: XmlElement): string =>
    textOf(child, 'ID') || `${child.name}${children.filter(({ name }) => name === child.name).indexOf(child) || ''}`;
  return children.length === 0 ? content : Object.fromEntries(children.map((child) => [nameOf(child), treeOf(child)]));
}

const STATES: Readonly<Record<StateName, (calls: IdentityCalls, s3: S3) => Promise<unknown>>> = {
  async iam(calls) {
    const files = await readZip(await calls.bytes('GET', 'export-iam'));
    return files.map(({ name, bytes }) => ({
      [name.replace(/.*\/|\.json/g, '')]: JSON.parse(String(Buffer.from(bytes))) as unknown,
    }));
  },
  async bucket(calls, s3) {
    const read = async (name: string): Promise<string> =>
      text((await s3.request({ method: 'GET', bucket: 'docs', query: { [name]: '' } })).body);
    const documents = ['lifecycle', 'replication', 'notification'].map(async (name) => ({
      [name]: treeOf(parseResponse(await read(name))!),
    }));
    return [
      ...(await Promise.all(documents)),
      { policy: JSON.parse(await read('policy')) as unknown },
      { tiers: await calls.json('GET', 'tier') },
      { targets: await calls.json('GET', 'list-remote-targets', { query: { bucket: 'docs', type: '' } }) },
    ];
  },
  async settings(calls) {
    const lines = (await calls.sealedText('GET', 'config'))
      .split('\n')
      .map((line) => line.replace(/^# /, '').split(' '));
    return lines.map(([target = '', ...pairs]) => ({ [target]: pairs.map((pair) => pair.replace(/,/g, ';')) }));
  },
  sites: (calls) => calls.json('GET', 'site-replication/info'),
};

const pairsOf = (settings: Values): string =>
  Object.entries(settings)
    .map((pair) => pair.join('='))
    .join(' ');
const variablesOf = (settings: Values, prefix: string, suffix = ''): Values =>
  Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [`MINIO_${prefix}_${key.toUpperCase()}${suffix}`, value]),
  );

function inputFiles(): Values {
  const folder = testFolder();
  const file = (name: string, content: object | string): string => {
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
    return join(folder, name);
  };
  const allowing = (action: string): string =>
    file(action, policyOf({ Effect: 'Allow', Action: [`s3:${action}`], Resource: ['arn:aws:s3:::docs/*'] }));
  const sshKey = newSshKey().public;
  return {
    READING: allowing('GetObject'),
    WRITING: allowing('PutObject'),
    ARCHIVE: join(folder, 'iam.zip'),
    SSH_KEY: file('key.pub', sshKey),
    FINGERPRINT: `SHA256:${createHash('sha256').update(sshKey.split(' ')[1]!, 'base64').digest('base64').slice(0, -1)}`,
  };
}

/** @param start starts a server with the root user `ROOT`, which ends with the test */
export async function expectNarrowEdits(
  { state, usesLdap = false, fill, rows }: EditGroup,
  product: 'mts' | 'minio',
  start: (environment: Values) => Promise<EditedServer>,
): Promise<void> {
  await using ldap = usesLdap || state === 'settings' ? await LdapServer.start() : undefined;
  await using openId = state === 'settings' ? await OpenIdProvider.start({}, ['app']) : undefined;
  const hook = await WebhookReceiver.start();
  onTestFinished(() => hook.end());
  const { url, loadSettings } = await start({
    ...variablesOf({ ...hook.settings, enable: 'on' }, 'NOTIFY_WEBHOOK', '_hook'),
    ...(usesLdap && variablesOf(ldap!.settings, 'IDENTITY_LDAP')),
  });
  const remote = state === 'bucket' || state === 'sites' ? (await start({})).url : url;
  const s3 = new S3({ name: 't', url, ...ROOT, api: 's3v4', path: 'on', source: '' });
  onTestFinished(() => s3.transport.close());
  const values: Record<string, string | undefined> = {
    ...inputFiles(),
    REMOTE: remote,
    REMOTE_BY_NAME: remote.replace('127.0.0.1', 'localhost'),
    ROOT_FLAGS: `--access-key ${ROOT.accessKey} --secret-key ${ROOT.secretKey}`,
    SECOND_KEY: remote.replace('//', '//second:second-secret@'),
    SECOND_HOST: remote.replace('127.0.0.1', 'second:second-secret@localhost'),
    WEBHOOK: pairsOf(hook.settings),
    OPENID: openId?.settingsUrl,
    LDAP: ldap && pairsOf(ldap.settings),
  };
  const aliasOf = (address: string): string => address.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`);
  const run = async (line: string): Promise<void> => {
    const words = line.replace(/\$(\w+)/g, (_, name: string) => values[name]!).split(' ');
    const { code, stderr } = await runMts(words, { MC_HOST_t: aliasOf(url), MC_HOST_r: aliasOf(remote) });
    expect.soft(code, `${line}: ${stderr}`).toBe(0);
  };
  const read = async (): Promise<string[]> => {
    if (state === 'settings') await loadSettings?.();
    return fieldsOf(await STATES[state](new IdentityCalls(s3), s3));
  };

  for (const line of fill) await run(line);
  if (state === 'bucket')
    await s3.request({
      method: 'PUT',
      bucket: 'docs',
      query: { lifecycle: '' },
      body: LIFECYCLE,
      headers: md5Header(LIFECYCLE),
    });
  let before = await read();
  values['SITE'] = before.find((field) => field.includes('.r.deploymentID.'))?.replace(/.*\./, '');
  for (const [line, fields, only = product] of rows) {
    if (only !== product) continue;
    await run(line);
    const after = await read();
    const changed = [...before, ...after].filter((field) => before.includes(field) !== after.includes(field));
    const unnamed = changed.filter((field) => !new RegExp(`\\b${fields}`).test(field));
    expect.soft({ isChanged: changed.length > 0, unnamed }, line).toEqual({ isChanged: fields !== '', unnamed: [] });
    before = after;
  }
}
