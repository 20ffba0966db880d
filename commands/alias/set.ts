import { Flags } from '@oclif/core';
import { shell, UsageError } from '../../src/shared/base/index.js';
import { checkAliasName, parseEndpoint, type Alias } from '../../src/shared/client/index.js';
import { loadProbe } from '../../src/cli/operations/index.js';
import {
  argument,
  ACCESS_KEY_PROMPT,
  prompt,
  EXIT_HELP,
  Failure,
  MtsCommand,
  SECRET_KEY_PROMPT,
} from '../../src/cli/framework/index.js';
import { aliasObject, withoutSecrets } from '../../src/cli/views/index.js';

export default class AliasSet extends MtsCommand<typeof AliasSet> {
  static override summary = 'Create or update an alias for a server and its credentials.';
  static override description =
    'The credentials are verified before the alias is saved. If you omit them, they are prompted for or read ' +
    'from standard input, one per line. Only two empty arguments erase stored credentials. With --aws-profile or --aws-credentials, no credentials are stored: ' +
    `each command gets them from the AWS SDK. ${EXIT_HELP}`;
  static override hiddenAliases = ['alias:s'];
  static override args = {
    alias: argument('alias name: a letter followed by letters, digits, - or _'),
    url: argument('http(s)://host[:port]'),
    accessKey: argument('access key; prompted for if omitted', 'optional'),
    secretKey: argument('secret key, visible to other users in the process list; prompted for if omitted', 'optional'),
  };
  static override flags = {
    api: Flags.string({
      description: 'signature version; detected automatically if omitted',
      options: ['S3v4', 'S3v2', 's3v4', 's3v2'],
    }),
    path: Flags.string({
      description: 'bucket addressing: path-style (on), virtual-hosted-style (off, dns) or chosen by server (auto)',
      options: ['auto', 'on', 'off', 'dns'],
      default: 'auto',
    }),
    'aws-profile': Flags.string({
      description: 'use the credentials of this profile in ~/.aws',
      exclusive: ['aws-credentials'],
    }),
    'aws-credentials': Flags.boolean({
      description: "use AWS's default chain: the environment, a profile, or the role of the pod, task or instance",
    }),
  };
  static override examples = [
    {
      description: 'Create an alias, with prompts for the credentials.',
      command: '<%= config.bin %> alias set mine https://s3.example.com',
    },
    {
      description: 'In a script, read the access key and the secret key from the two lines of a file.',
      command: '<%= config.bin %> alias set mine https://s3.example.com < credentials.txt',
    },
    {
      description: 'Create an alias that uses an AWS profile.',
      command: '<%= config.bin %> alias set aws https://s3.amazonaws.com --aws-profile backup',
    },
  ];

  async run(): Promise<void> {
    const [name = '', url = '', ...keys] = await this.given();
    const { api, path, 'aws-profile': awsProfile } = this.flags;
    const isProvided = awsProfile !== undefined || this.flags['aws-credentials'];
    if (awsProfile === '') throw new UsageError('--aws-profile is empty.', 'Specify the name of a profile.');
    if (isProvided && keys.length > 0)
      throw new UsageError('--aws-profile and --aws-credentials cannot be combined with an access key.');
    if (keys.length === 1)
      throw new UsageError('The secret key is missing.', 'Specify both the access key and the secret key, or neither.');
    const alias = name.replace(/\/$/, '');
    checkAliasName(alias);
    const endpoint = parseEndpoint(url);
    const [accessKey = '', secretKey = ''] =
      isProvided || keys.length === 2 ? keys : await this.#askKeys(alias, endpoint);
    const wanted: Alias = {
      name: alias,
      url: endpoint,
      accessKey,
      secretKey,
      ...(isProvided && { credentialProvider: 'aws', awsProfile }),
      api: 's3v4',
      path: path as Alias['path'],
      source: this.session.aliases.file,
    };
    const versions = api === undefined ? (['s3v4', 's3v2'] as const) : [api.toLowerCase() as Alias['api']];
    const { probeAlias } = await loadProbe();
    const working = await probeAlias(this.session, wanted, versions).catch((error: unknown) => {
      throw new Failure('Unable to initialize new alias from the provided credentials.', error);
    });
    this.session.aliases.set(working);
    this.say(aliasObject(withoutSecrets(working)), `Added \`${alias}\` successfully.`);
  }

  async #askKeys(alias: string, url: string): Promise<string[]> {
    const [accessKey = '', secretKey = ''] = await prompt([ACCESS_KEY_PROMPT, SECRET_KEY_PROMPT]);
    if ((accessKey === '') !== (secretKey === ''))
      throw new UsageError(
        `The ${accessKey === '' ? 'access' : 'secret'} key is missing.`,
        'Enter the access key and the secret key, one per line.',
      );
    if (accessKey === '' && this.session.aliases.storesCredentials(alias))
      throw new UsageError(
        `No credentials were entered, so \`${alias}\` is unchanged.`,
        `To erase its credentials, run \`${shell`mts alias set ${alias} ${url} "" ""`}\`.`,
      );
    return [accessKey, secretKey];
  }
}
