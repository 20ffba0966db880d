import { Args, Command, Flags } from '@oclif/core';

import { lenient, spellValues, UsageError } from '../src/shared/base/index.js';

/** MINIO_OPTS and scripts may repeat a flag; for a single-valued flag the last one wins. */
const lastOf = { multiple: true, multipleNonGreedy: true } as const;

/** MinIO flags that are equivalent to an environment variable, and are validated like it. */
const ofVariables: object = Object.fromEntries(
  [
    'config',
    'conn-user-timeout',
    'crossdomain-xml',
    'dns-cache-ttl',
    'idle-timeout',
    'interface',
    'listeners',
    'log-dir',
    'log-prefix',
    'log-size',
    'max-idle-conns-per-host',
    'memlimit',
    'read-header-timeout',
    'recv-buf-size',
    'send-buf-size',
    'shutdown-timeout',
  ].map((name) => [name, Flags.string({ ...lastOf, hidden: true })]),
);

/** Runs until stopped. The server handles signals itself, so this does not extend the other commands' base class. */
export default class Server extends Command {
  static override summary = 'Start an S3 server on one machine or as a node of a cluster.';
  static override description =
    'Each DIR is a drive or a range of drives, such as /mnt/drive{1...4}. Empty drives are formatted. Drives ' +
    'written by mts or by any MinIO release since 2016 are used in place. Each argument that contains a range is ' +
    'a pool; add an argument to add a pool. The server refuses to start if an existing pool is omitted, unless ' +
    '--without-pool declares that pool permanently lost. To change the drives or nodes, use mts cluster resize; ' +
    'meanwhile, the arguments are the current drives, the word resize-to, and the new drives.\n\n' +
    'MinIO drives from before mid-2018 get a new .minio.sys/format.json, and the original is kept on each drive ' +
    'as .minio.sys/mts/format.json.before. With --read-only, nothing is written to the drives. A single drive ' +
    'without erasure coding (FS mode, releases until 2022) is served read-only; use mts convert to migrate its ' +
    'objects to new drives.\n\n' +
    'With URLs, such as http://host{1...3}/mnt/drive{1...2}, the servers on those hosts form a cluster. Start ' +
    "every node with the same arguments and root credentials. A URL without a port uses the server's listening " +
    'port. Each node identifies its own drives by host address; if one machine runs several nodes, give each a ' +
    'separate --address.\n\n' +
    'Without root credentials, minioadmin:minioadmin works for programs and pages on this machine only.\n\n' +
    'Environment variables: MINIO_ROOT_USER and MINIO_ROOT_PASSWORD (or MINIO_ROOT_USER_FILE and ' +
    'MINIO_ROOT_PASSWORD_FILE, or MINIO_ACCESS_KEY and MINIO_SECRET_KEY), MINIO_CONFIG_ENV_FILE (a file that ' +
    'sets any of these variables), MINIO_VOLUMES (drives), MINIO_OPTS (flags), MINIO_ADDRESS, MINIO_BROWSER (off ' +
    'disables the web console), MINIO_REGION, MINIO_DOMAIN (domain for virtual-hosted-style requests), ' +
    'MINIO_ERASURE_SET_DRIVE_COUNT, MINIO_STORAGE_CLASS_STANDARD and MINIO_STORAGE_CLASS_RRS (EC:n), ' +
    'MTS_REQUEST_WORKERS (number of request worker processes; default: one per two cores, as memory allows).\n' +
    'For other MinIO settings, see docs/reference/settings.md. No setting is silently ignored.\n\n' +
    'Exit status: 0 stopped by a signal, 1 failed to start.';
  static override examples = [
    '<%= config.bin %> server ./data',
    '<%= config.bin %> server /mnt/drive{1...4}',
    '<%= config.bin %> server --address 127.0.0.1:9000 --certs-dir /etc/mts/certs /mnt/drive{1...8}',
    '<%= config.bin %> server http://host{1...3}/mnt/drive{1...2}',
    '<%= config.bin %> server --address 127.0.0.1:9000 http://127.0.0.1:9000/tmp/a http://127.0.0.2:9000/tmp/b http://127.0.0.3:9000/tmp/c http://127.0.0.4:9000/tmp/d',
    '<%= config.bin %> server --read-only /mnt/old{1...4}',
    "MINIO_ROOT_USER=operator MINIO_ROOT_PASSWORD='choose a long one' <%= config.bin %> server --json /mnt/drive{1...4}",
  ];
  static override strict = false;
  static override args = {
    dir: Args.string({ description: 'drive directory or URL, or a range of them', ignoreStdin: true }),
  };
  static override flags = {
    address: Flags.string({
      ...lastOf,
      description: 'HOST:PORT or :PORT to listen on [default: :9000, env MINIO_ADDRESS]',
    }),
    apply: Flags.string({
      ...lastOf,
      helpValue: 'FILE',
      description: 'at every start, do what mts apply does with this file without a confirmation [env MTS_APPLY_FILE]',
    }),
    'certs-dir': Flags.string({
      ...lastOf,
      char: 'S',
      description: 'directory that contains public.crt and private.key [default: ~/.minio/certs]',
    }),
    json: Flags.boolean({ description: 'log to stdout, one JSON object per line' }),
    'read-only': Flags.boolean({
      description: 'serve drives of any release without modifying them, and reject all writes',
    }),
    isolated: Flags.boolean({
      description:
        'for a test restore: turn off replication, notifications, log targets, lifecycle rules, and changes in tiers and the KMS; the drives remember it',
    }),
    'end-isolation': Flags.boolean({
      description: 'start once with this flag to put drives that were used with --isolated into production',
    }),
    'without-pool': Flags.string({
      ...lastOf,
      helpValue: 'DIRS',
      description:
        "start without a pool whose drives and objects are permanently lost; specify the pool's last DIR argument",
    }),
    quiet: Flags.boolean({ char: 'q', description: 'omit the startup banner and log only warnings and errors' }),
    'console-address': Flags.string({
      ...lastOf,
      description: 'HOST:PORT of the web console [default: the server address, env MINIO_CONSOLE_ADDRESS]',
    }),
    sftp: Flags.string({
      ...lastOf,
      helpValue: 'KEY=VALUE',
      description:
        'serve SFTP; repeat for each option: ssh-private-key=FILE, address=:8022 and those in docs/guides/sftp.md',
    }),
    'website-address': Flags.string({
      ...lastOf,
      description: 'HOST:PORT on which static websites are served [env MTS_WEBSITE_ADDRESS]',
    }),
    'website-domain': Flags.string({
      ...lastOf,
      description: 'serve websites at BUCKET.DOMAIN; can be repeated [default: localhost, env MTS_WEBSITE_DOMAIN]',
    }),
    'config-dir': Flags.string({ ...lastOf, char: 'C', hidden: true }),
    anonymous: Flags.boolean({ hidden: true }),
    'log-compress': Flags.boolean({ hidden: true }),
    'no-compat': Flags.boolean({ hidden: true }),
    ftp: Flags.string({ ...lastOf, hidden: true }),
    ...ofVariables,
  };

  override async run(): Promise<void> {
    const { runServer, withFiles, wordsOf } = await import('../src/server/main/index.js');
    const words = wordsOf(await withFiles(process.env), 'MINIO_OPTS');
    // The command line overrides MINIO_OPTS, because the last of a repeated flag wins.
    const { flags, argv } = await this.parse(
      { ...Server, flags: lenient(Server.flags) },
      spellValues([...words, ...this.argv], Server.flags),
    );
    if (flags.ftp !== undefined)
      throw new UsageError(
        'FTP is not supported',
        'remove --ftp, and switch those clients to SFTP with --sftp ssh-private-key=FILE; see docs/guides/sftp.md',
      );
    const ignored = (['anonymous', 'log-compress', 'no-compat'] as const).filter(
      (flag) => flags[flag] !== undefined && flags[flag] !== false,
    );
    const asVariables = ['console-address', ...Object.keys(ofVariables)].flatMap((name) => {
      const value = (flags as Record<string, unknown>)[name];
      return Array.isArray(value) ? [[`MINIO_${name.toUpperCase().replaceAll('-', '_')}`, String(value.at(-1))]] : [];
    });
    if (flags.apply && (new Set(flags.apply).size > 1 || flags.apply[0] === ''))
      throw new UsageError('--apply takes one file', 'check MINIO_OPTS, and check for an unset shell variable');
    if (flags.apply) asVariables.push(['MTS_APPLY_FILE', flags.apply[0] ?? '']);
    if (flags['website-address']) asVariables.push(['MTS_WEBSITE_ADDRESS', flags['website-address'].at(-1) ?? '']);
    if (flags['website-domain']) asVariables.push(['MTS_WEBSITE_DOMAIN', flags['website-domain'].join()]);
    const code = await runServer({
      drives: argv as string[],
      address: flags.address?.at(-1),
      certsDir: flags['certs-dir']?.at(-1),
      isMinioCommand: /(^|[\\/])minio(\.js)?$/.test(process.argv[1] ?? ''),
      configDir: flags['config-dir']?.at(-1),
      isJson: flags.json,
      isQuiet: flags.quiet,
      isReadOnly: flags['read-only'],
      isIsolated: flags.isolated,
      endsIsolation: flags['end-isolation'],
      withoutPools: flags['without-pool'] ?? [],
      sftp: flags.sftp ?? [],
      ignored: ignored.map((flag) => `--${flag}`),
      environment: { ...process.env, ...(Object.fromEntries(asVariables) as Record<string, string>) },
    });
    this.exit(code);
  }

  protected override async catch(error: Error & { oclif?: { exit?: number } }): Promise<void> {
    if (error.oclif?.exit !== undefined && error.message.startsWith('EEXIT')) throw error;
    const { EXIT, failureSentence, parserMessage } = await import('../src/cli/framework/index.js');
    const failure =
      error.oclif === undefined ? error : new UsageError(parserMessage(error), 'See `mts server --help`.');
    if (this.argv.includes('--json')) {
      const { message, hint } = {
        hint: '',
        ...(failure instanceof UsageError ? failure : {}),
        message: failure.message,
      };
      process.stdout.write(
        `${JSON.stringify({ level: 'fatal', time: new Date().toISOString(), msg: message, hint })}\n`,
      );
    } else process.stderr.write(`mts: <ERROR> ${failureSentence(failure)}\n`);
    process.exitCode = EXIT.failed;
  }
}
