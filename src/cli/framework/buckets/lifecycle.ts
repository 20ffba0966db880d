/** Flags for lifecycle rules. */
import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../../../shared/base/index.js';
import type { RuleOptions } from '../../operations/index.js';
import type { FlagValues } from '../command/command.js';

/** The flag names are those of mc. Each flag's `aliases` are its names in older mc releases. */
export const ruleFlags = {
  prefix: Flags.string({ description: 'filter by key prefix' }),
  tags: Flags.string({ description: 'filter by tags, all of which must match: key=value&key2=value2' }),
  'size-gt': Flags.string({ description: 'apply to objects larger than this size, e.g. 1MiB' }),
  'size-lt': Flags.string({ description: 'apply to objects smaller than this size' }),
  'expire-days': Flags.integer({
    min: 1,
    aliases: ['expiry-days'],
    description: 'number of days until objects expire',
  }),
  'expire-date': Flags.string({
    aliases: ['expiry-date'],
    description: 'date from which objects expire, e.g. 2030-01-31',
  }),
  'expire-delete-marker': Flags.boolean({
    aliases: ['expired-object-delete-marker'],
    description: 'remove delete markers that have no remaining versions',
  }),
  'expire-all-object-versions': Flags.boolean({
    description: 'with --expire-days, also expire all noncurrent versions of the object',
  }),
  'noncurrent-expire-days': Flags.integer({
    min: 1,
    aliases: ['noncurrentversion-expiration-days'],
    description: 'number of days until noncurrent versions expire',
  }),
  'noncurrent-expire-newer': Flags.integer({
    min: 0,
    aliases: ['newer-noncurrentversions-expiration'],
    description: 'number of newest noncurrent versions to keep',
  }),
  'transition-days': Flags.integer({ min: 0, description: 'number of days until objects transition to a tier' }),
  'transition-tier': Flags.string({ aliases: ['tier', 'storage-class'], description: 'tier to transition objects to' }),
  'noncurrent-transition-days': Flags.integer({
    min: 0,
    aliases: ['noncurrentversion-transition-days'],
    description: 'number of days until noncurrent versions transition to a tier',
  }),
  'noncurrent-transition-tier': Flags.string({
    aliases: ['noncurrentversion-tier', 'noncurrentversion-transition-storage-class'],
    description: 'tier to transition objects to',
  }),
};

/**
 * @param prefix the part of the target argument after the bucket; older scripts give the prefix there, not in --prefix
 */
export function ruleOptions(flags: FlagValues<typeof ruleFlags>, prefix: string): RuleOptions {
  const { 'expire-days': expireDays, 'expire-date': expireDate, 'expire-delete-marker': expireDeleteMarker } = flags;
  if ([expireDays, expireDate, expireDeleteMarker || undefined].filter((one) => one !== undefined).length > 1)
    throw new UsageError(
      'A rule can have only one of --expire-days, --expire-date and --expire-delete-marker.',
      'Add a separate rule for each.',
    );
  if (prefix !== '' && flags.prefix !== undefined && flags.prefix !== prefix)
    throw new UsageError(
      `The rule has two prefixes: \`${prefix}\` in the target and \`${flags.prefix}\` in --prefix.`,
      'Specify only one of them.',
    );
  const size = (name: 'size-gt' | 'size-lt'): number | undefined => {
    const text = flags[name];
    return text === undefined ? undefined : parseSize(text, `--${name}`);
  };
  return {
    prefix: flags.prefix ?? (prefix === '' ? undefined : prefix),
    tags: flags.tags,
    sizeAbove: size('size-gt'),
    sizeBelow: size('size-lt'),
    expireDays,
    expireDate: expireDate === undefined ? undefined : dayOf(expireDate),
    expireDeleteMarker: expireDeleteMarker || undefined,
    expireAllVersions: flags['expire-all-object-versions'] || undefined,
    noncurrentDays: flags['noncurrent-expire-days'],
    noncurrentNewer: flags['noncurrent-expire-newer'],
    transitionDays: flags['transition-days'],
    transitionTier: flags['transition-tier'],
    noncurrentTransitionDays: flags['noncurrent-transition-days'],
    noncurrentTransitionTier: flags['noncurrent-transition-tier'],
  };
}

function dayOf(text: string): Date {
  const day = new Date(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : NaN);
  // `Date` rolls a day that the month does not have, such as February 31, over into the next month.
  if (Number.isNaN(day.getTime()) || !day.toISOString().startsWith(text))
    throw new UsageError(`\`${text}\` is not a valid date.`, 'Use the format 2030-01-31.');
  return day;
}
