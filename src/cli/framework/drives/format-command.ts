/** The base of commands that inspect drives locally, through a server, or over SSH. */
import { Flags, type Command } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { SourceAccess } from '../../offline/index.js';
import { MtsCommand, type FlagValues } from '../command/command.js';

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

export abstract class FormatCommand<T extends typeof Command> extends MtsCommand<T> {
  /** Options for accessing remote drives. Throws a UsageError if only one of the root user and password is set. */
  protected access(flags: FlagValues<typeof formatFlags>, layout: readonly string[] = []): SourceAccess {
    const {
      MINIO_ROOT_USER: user,
      MINIO_ROOT_PASSWORD: secret,
      MTS_SSH_PASSWORD: password,
      MTS_SSH_PASSPHRASE: passphrase,
    } = process.env;
    if ((user === undefined) !== (secret === undefined))
      throw new UsageError('only one of MINIO_ROOT_USER and MINIO_ROOT_PASSWORD is set', 'set both, or use an alias');
    return {
      session: this.session,
      ssh: {
        keys: flags['ssh-key'] ?? [],
        jump: flags['ssh-jump'],
        knownHosts: flags['ssh-known-hosts'],
        password,
        passphrase,
        timeoutMs: flags.timeout * 1000,
      },
      credentials: { accessKey: user ?? 'minioadmin', secretKey: secret ?? 'minioadmin' },
      layout,
      signal: this.signal,
    };
  }
}
