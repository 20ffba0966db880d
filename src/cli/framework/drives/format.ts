/** Flags and options for the commands that inspect drives locally, through a server, or over SSH. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { SourceAccess } from '../../offline/index.js';
import type { LocalService } from '../../operations/index.js';
import { failureSentence } from '../command/failure.js';
import type { AdminCommand } from '../admin/admin-command.js';
import type { FlagValues } from '../command/command.js';

export const formatFlags = {
  'ssh-key': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'SSH private key [default: the SSH agent, ~/.ssh/config and ~/.ssh/id_*]',
    helpGroup: 'SSH',
  }),
  'ssh-jump': Flags.string({ description: 'SSH jump host: [user@]host[:port]', helpGroup: 'SSH' }),
  'ssh-known-hosts': Flags.string({
    description: 'SSH known hosts file [default: ~/.ssh/known_hosts]',
    helpGroup: 'SSH',
  }),
  timeout: Flags.integer({ description: 'seconds to wait for a host to respond', default: 10, min: 1, max: 600 }),
};

/** Options for accessing remote drives. Throws a UsageError if only one of the root user and password is set. */
export function sourceAccess(
  command: AdminCommand,
  flags: FlagValues<typeof formatFlags>,
  layout: readonly string[] = [],
): SourceAccess {
  const {
    MINIO_ROOT_USER: user,
    MINIO_ROOT_PASSWORD: secret,
    MTS_SSH_PASSWORD: password,
    MTS_SSH_PASSPHRASE: passphrase,
  } = process.env;
  if ((user === undefined) !== (secret === undefined))
    throw new UsageError('only one of MINIO_ROOT_USER and MINIO_ROOT_PASSWORD is set', 'set both, or use an alias');
  let service: Promise<LocalService | undefined> | undefined;
  return {
    session: command.session,
    ssh: {
      keys: flags['ssh-key'] ?? [],
      jump: flags['ssh-jump'],
      knownHosts: flags['ssh-known-hosts'],
      password,
      passphrase,
      timeoutMs: flags.timeout * 1000,
    },
    credentials: { accessKey: user ?? 'minioadmin', secretKey: secret ?? 'minioadmin' },
    service: user === undefined ? () => (service ??= loadService(command)) : undefined,
    layout,
    signal: command.signal,
  };
}

/**
 * Loads the root credentials from the environment file of the server on this machine, such as /etc/default/mts. An
 * unusable file causes only a warning, because the drives of other machines may still be readable over SSH.
 */
async function loadService(command: AdminCommand): Promise<LocalService | undefined> {
  const service = await command.session
    .loadService()
    .catch((error: unknown) => void command.warnOf(failureSentence(error)));
  if (service === undefined) return undefined;
  const message = `Using the root credentials from ${service.alias.source}.`;
  command.note({ type: 'info', message }, `mts: ${message}`);
  return service;
}
