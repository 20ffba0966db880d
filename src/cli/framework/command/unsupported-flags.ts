/** The flags of mc and other tools that mts does not implement, each with the reason or an alternative. */
import { UsageError } from '../../../shared/base/index.js';

type Refusals = readonly (readonly [flags: string, reason: string])[];

const ZIP: Refusals = [['--zip', 'mts does not read inside archives. Download the archive and extract it.']];
const REPLAY = ['--in', 'mts does not replay saved output. Process the output of --json with another tool.'] as const;
const DEADLINES = [
  '--conn-read-deadline --conn-write-deadline',
  'A request fails after two minutes without traffic. Commands on objects change that with --timeout.',
] as const;

const TIER_CREDENTIALS: Refusals = [
  ['--use-aws-role --aws-role-arn --aws-web-identity-file', 'A tier needs --access-key and --secret-key.'],
  [
    '--account-name --account-key --az-sp-tenant-id --az-sp-client-id --az-sp-client-secret --credentials-file',
    'A tier must be an S3 service with --access-key and --secret-key.',
  ],
];

const UNSUPPORTED: Readonly<Record<string, Refusals>> = {
  'admin scanner status': [
    REPLAY,
    ['--bucket', 'The status covers all buckets. For the usage of one, run `mts stat`.'],
  ],
  'admin trace': [
    REPLAY,
    ['--stats', 'For statistics of API calls, run `mts admin top api`.'],
    [
      '--filter-request --filter-response --filter-size',
      'Calls are not filtered by size. Filter the output of --json.',
    ],
  ],
  cat: ZIP,
  cp: ZIP,
  head: ZIP,
  'ilm tier add': TIER_CREDENTIALS,
  'ilm tier update': TIER_CREDENTIALS,
  ls: ZIP,
  mirror: [
    [
      '--active-active --multi-master',
      'A mirror copies in one direction. For both, set up replication with `mts replicate add`.',
    ],
    ['--monitoring-address', 'A mirror serves no metrics. Monitor its exit code and the output of --json.'],
  ],
  ping: [['--distributed -a --node', "Only the alias's address is pinged. For all nodes, run `mts cluster status`."]],
  pipe: [['--pipe-max-size', 'The size of the pipe buffer is not changed. Omit the flag.']],
  put: [['--if-not-exists', 'To keep an existing object, run `mts cp --no-overwrite`.']],
  rm: [['--purge', 'To remove all versions under a prefix, run `mts rm --recursive --force --versions`.']],
  sql: [['--enc-c', 'Queries are sent without SSE-C keys. Download the object with `mts cat --enc-c`.']],
  stat: [['--verbose -v', 'To show the details of a bucket, run `mts stat ALIAS/BUCKET`.']],
};

/** The flags of rclone, rsync and the AWS CLI that have another name here. */
const FOREIGN: Refusals = [
  [
    '--delete --delete-after --delete-before --delete-during',
    'To remove what the source lacks, use `mts mirror --remove`.',
  ],
  ['--bwlimit', 'Use --limit-upload or --limit-download, such as --limit-upload 10MiB.'],
  ['--dryrun', 'Use --dry-run.'],
  ['--metadata', 'Use --preserve for file attributes, --attr to set metadata, or --metadata-files to download it.'],
];
const TRANSFERS = ['cat', 'cp', 'get', 'mirror', 'mv', 'pipe', 'put', 'rm'];

/**
 * Called after parsing has failed. Throws a UsageError with an explanation if `args` has a flag of the tables above.
 */
export function refuseUnsupportedFlags(command: string, args: readonly string[]): void {
  const given = new Set(args.map((text) => /^--?([^=]+)/.exec(text)?.[1]));
  for (const [flags, reason] of [...(UNSUPPORTED[command] ?? []), DEADLINES]) {
    const flag = flags.split(' ').find((each) => given.has(each.replace(/^--?/, '')));
    if (flag !== undefined) throw new UsageError(`mc's flag ${flag} is not supported by \`mts ${command}\`.`, reason);
  }
  for (const [flags, hint] of TRANSFERS.includes(command) ? FOREIGN : []) {
    const flag = flags.split(' ').find((each) => given.has(each.slice(2)));
    if (flag !== undefined) throw new UsageError(`\`mts ${command}\` has no flag ${flag}.`, hint);
  }
}
