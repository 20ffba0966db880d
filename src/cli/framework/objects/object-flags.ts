/** Flags that mean the same in all commands on objects and files. `ObjectCommand` applies them. */
import { Flags } from '@oclif/core';

export const dryRunFlags = {
  'dry-run': Flags.boolean({
    aliases: ['fake'],
    description: 'report what would be done, with totals, without changing anything',
  }),
};

const filterFlag = (helpValue: string, description: string) =>
  Flags.string({ multiple: true, multipleNonGreedy: true, helpGroup: 'FILTER', helpValue, description });

export const filterFlags = {
  exclude: filterFlag('PATTERN', 'exclude names that match this pattern, e.g. "*.tmp" or "DIRECTORY/*"'),
  include: filterFlag('PATTERN', 'include only names that match this pattern and no --exclude pattern, e.g. "*.jpg"'),
  filter: filterFlag('RULE', 'add an rclone rule, "+ PATTERN" or "- PATTERN"; the first match decides'),
  'filter-from': filterFlag('FILE', 'read --filter rules from a file, or - for standard input'),
  'exclude-from': filterFlag('FILE', 'exclude names that match an rclone pattern in this file'),
  'files-from': filterFlag('FILE', 'include only the names in this file, one per line; # or ; starts a comment line'),
  'files-from-raw': filterFlag('FILE', 'like --files-from, without comments and trimming'),
  'files-from0': filterFlag('FILE', 'like --files-from-raw, with NUL-separated names'),
};

const sizeFlag = (description: string) => Flags.string({ helpGroup: 'FILTER', helpValue: 'SIZE', description });

export const sizeFlags = {
  'min-size': sizeFlag('include only files of at least this size, e.g. 500B or 10M; as in rclone, a number counts KiB'),
  'max-size': sizeFlag('include only files of at most this size'),
};

/** The flags of a command that copies or compares local trees. */
export const treeFlags = {
  links: Flags.boolean({
    char: 'l',
    exclusive: ['copy-links'],
    description: 'keep symbolic links as links, which are stored as objects named NAME.rclonelink',
  }),
  'one-file-system': Flags.boolean({ char: 'x', description: 'skip local directories on other file systems' }),
};

export const linkFlags = {
  'copy-links': Flags.boolean({ char: 'L', description: 'follow symbolic links to local directories' }),
};

export const networkFlags = {
  retries: Flags.integer({
    min: 0,
    max: 1_000_000,
    helpGroup: 'NETWORK',
    description: 'attempts per request, file or part; 1 disables retries [default: 5, or 90 s in an outage]',
  }),
  timeout: Flags.string({
    helpGroup: 'NETWORK',
    helpValue: 'DURATION',
    description: 'time without traffic after which an attempt fails; 0 for none [default: 2m]',
  }),
  contimeout: Flags.string({
    helpGroup: 'NETWORK',
    helpValue: 'DURATION',
    description: 'time limit for connecting; 0 for none [default: 30s]',
  }),
};

/** The flags of a command that walks a tree. */
export const walkFlags = { ...filterFlags, ...networkFlags };
