import { Flags } from '@oclif/core';
import { sanitize, UsageError } from '../../../src/shared/base/index.js';
import { AdminCommand, argument, failWith } from '../../../src/cli/framework/index.js';

/** The exit status for a denied request. A command that failed exits with 1, so scripts can tell the two apart. */
const EXIT_DENIED = 2;

export default class AdminPolicySimulate extends AdminCommand<typeof AdminPolicySimulate> {
  static override summary = 'Show whether policies allow a request, and which statement decides.';
  static override description =
    'The server decides as it would for the real request, without carrying it out. The request comes from your own ' +
    'address unless --condition says otherwise. MinIO does not support this command. It needs admin:GetPolicy, and ' +
    'the permission to read the user, group or access key.\n\n' +
    'Exit status: 0 allowed, 1 failure, 2 denied, 130 interrupted.';
  static override args = {
    target: argument('ALIAS, ALIAS/BUCKET or ALIAS/BUCKET/KEY'),
  };
  static override flags = {
    action: Flags.string({ required: true, description: 'policy action, such as s3:GetObject or admin:ServerInfo' }),
    user: Flags.string({ char: 'u', description: 'built-in or LDAP user who sends the request' }),
    group: Flags.string({ char: 'g', description: 'group whose policies apply' }),
    'access-key': Flags.string({ description: 'access key or temporary credentials that sign the request' }),
    anonymous: Flags.boolean({ description: 'the request is not signed' }),
    'version-id': Flags.string({ description: 'version of the object' }),
    condition: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'KEY=VALUE',
      description: 'value of a condition key; repeat it for more keys or values',
    }),
  };
  static override examples = [
    {
      description: 'Check whether a user may download an object.',
      command: '<%= config.bin %> admin policy simulate local/photos/cat.jpg --user alice --action s3:GetObject',
    },
    {
      description: 'Check whether a group may list a prefix.',
      command:
        '<%= config.bin %> admin policy simulate local/photos --group staff --action s3:ListBucket --condition s3:prefix=2026/',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { action, user, group, 'access-key': accessKey, anonymous, 'version-id': versionId } = this.flags;
    if ([user, group, accessKey, anonymous].filter(Boolean).length !== 1)
      throw new UsageError('Exactly one of --user, --group, --access-key and --anonymous is required.');
    const conditions = conditionsOf(this.flags.condition ?? []);
    const { bucket, key } = this.server(target);
    const { policies } = await this.identities(target);
    const result = await policies
      .simulate({ user, group, accessKey, anonymous, request: { action, bucket, key, versionId, conditions } })
      .catch(failWith('Unable to simulate the request.'));
    const { document } = result.statement ?? result.unmetStatement ?? {};
    const lines = [
      `${result.allowed ? this.paint.good('Allowed') : this.paint.bad('Denied')}: ${sanitize(result.reason)}`,
      ...(document === undefined
        ? []
        : JSON.stringify(document, undefined, 2)
            .split('\n')
            .map((line) => sanitize(line))),
    ];
    this.say({ status: 'success', ...result }, lines.join('\n'));
    if (!result.allowed) process.exitCode = EXIT_DENIED;
  }
}

function conditionsOf(pairs: readonly string[]): Record<string, readonly string[]> {
  const conditions = new Map<string, readonly string[]>();
  for (const pair of pairs) {
    const [key = '', value] = pair.split(/=(.*)/s);
    if (value === undefined) throw new UsageError(`--condition ${pair} has no value`, 'write KEY=VALUE');
    conditions.set(key, [...(conditions.get(key) ?? []), value]);
  }
  return Object.fromEntries(conditions);
}
