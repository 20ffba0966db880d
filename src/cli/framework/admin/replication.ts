/** What the `replicate` and `admin replicate` commands share. */
import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../../../shared/base/index.js';
import {
  loadReplicationAdmin,
  type ReplicationAdmin,
  type Site,
  type SitesResult,
} from '../../../shared/client/index.js';
import type { LocationUse } from '../../operations/index.js';
import type { AdminCommand } from './admin-command.js';
import { argument } from '../command/positionals.js';
import { EXIT } from '../command/exit-codes.js';
import { failWith } from '../command/failure.js';

export const replicationRuleFlags = {
  priority: Flags.integer({ min: 0, description: 'unique priority; of the rules that match, the highest decides' }),
  tags: Flags.string({ description: 'replicate only objects with all these tags: "key1=value1&key2=value2"' }),
  'storage-class': Flags.string({ description: 'storage class of the replicas' }),
  'remote-bucket': Flags.string({ description: 'ALIAS/BUCKET, or https://ACCESSKEY:SECRETKEY@host:port/BUCKET' }),
  bandwidth: Flags.string({ description: 'bandwidth limit per second, e.g. 100MiB; 0 for none' }),
  'healthcheck-seconds': Flags.integer({
    min: 1,
    max: 86_400,
    description: 'interval between health checks of the target',
  }),
  path: Flags.string({
    options: ['on', 'off', 'auto'],
    description: 'path-style requests to the target [default: auto]',
  }),
};

export const siteResyncArguments = {
  source: argument('alias of the site that has the objects'),
  target: argument('alias of the site that receives them'),
};

export const parseBandwidth = (text: string, flag: string): number => (text === '0' ? 0 : parseSize(text, flag));

/** Resolves `ALIAS/BUCKET`. A prefix after the bucket is a UsageError unless `takesPrefix` is true. */
export async function replicatedBucket(
  command: AdminCommand,
  text: string,
  takesPrefix = false,
  use: LocationUse = 'look',
): Promise<{ readonly admin: ReplicationAdmin; readonly bucket: string; readonly prefix: string }> {
  const { admin, path } = await command.target(text, use);
  const [bucket = '', ...rest] = path.split('/');
  const prefix = rest.join('/');
  if (bucket === '' || (prefix !== '' && !takesPrefix))
    throw new UsageError(`\`${text}\` is not a bucket.`, 'Use ALIAS/BUCKET.');
  const { ReplicationAdmin: Client } = await loadReplicationAdmin();
  return { admin: new Client(admin.s3), bucket, prefix };
}

export async function siteAdmin(command: AdminCommand, text: string): Promise<ReplicationAdmin> {
  const { admin, alias, path } = await command.target(text);
  if (path !== '')
    throw new UsageError('Site replication applies to a whole deployment.', `Use the alias alone: ${alias}`);
  const { ReplicationAdmin: Client } = await loadReplicationAdmin();
  return new Client(admin.s3);
}

/** Finds the peer of `admin`'s site that `text` names, either as a site name or as an alias. */
export async function peerSite(command: AdminCommand, admin: ReplicationAdmin, text: string): Promise<Site> {
  const { sites = [], name } = await admin.sites().catch(failWith('Unable to fetch site replication info.'));
  if (sites.length === 0) throw new UsageError('Site replication is not enabled.');
  const peers = sites.filter((site) => site.name !== name);
  const isAlias = command.location(text).kind === 'remote';
  const info = isAlias
    ? await (await command.target(text)).admin.info().catch(failWith(`Unable to reach ${text}.`))
    : undefined;
  const peer = peers.find((site) => (isAlias ? site.deploymentID === info?.deploymentID : site.name === text));
  if (peer !== undefined) return peer;
  throw new UsageError(
    `${text} is not a peer of this site.`,
    `Its peers are: ${peers.map((site) => site.name).join(', ')}.`,
  );
}

/** Prints the result of a site replication change. If it succeeded only in part, sets the exit code to 1. */
export function saySitesResult(command: AdminCommand, result: SitesResult, isComplete: boolean): void {
  const { status, errorDetail, initialSyncErrorMessage: syncError } = result;
  const lines = [status, errorDetail, syncError && `The initial synchronization is incomplete:\n${syncError}`];
  command.say(result, lines.filter(Boolean).join('\n'));
  if (!isComplete) process.exitCode = EXIT.failed;
}
