/**
 * LifecycleConfiguration: the types of the rules, and their XML form for writing. expiry.ts evaluates them. MinIO adds
 * `ExpiredObjectAllVersions`, `DelMarkerExpiration` and `ExpiryUpdatedAt` to the document of S3.
 */
import { element, wrap, xmlDocument, xmlRoot } from '../xml/index.js';
import type { Tag } from './tags.js';

export interface LifecycleFilter {
  readonly prefix?: string | undefined;
  readonly tags: readonly Tag[];
  /** Bytes; objects of this size are left out. */
  readonly sizeAbove?: number | undefined;
  /** Bytes; objects of this size are left out. */
  readonly sizeBelow?: number | undefined;
}

/** Days or a date, at whose midnight in UTC it is due. */
interface Term {
  readonly days?: number | undefined;
  readonly dateMs?: number | undefined;
}

interface Transition extends Term {
  readonly tier: string;
}

export interface LifecycleRule {
  readonly id: string;
  readonly isEnabled: boolean;
  readonly filter: LifecycleFilter;
  /** The rule has its prefix without a filter around it, as before 2016. */
  readonly isOldForm: boolean;
  /** Of the current version. */
  readonly expiration?:
    | (Term & {
        /** Removes a delete marker that has no version below it. */
        readonly deleteMarker?: boolean | undefined;
        /** Takes the older versions along. */
        readonly allVersions?: boolean | undefined;
      })
    | undefined;
  /** Days after which a delete marker goes, with all versions below it. */
  readonly deleteMarkerDays?: number | undefined;
  readonly noncurrent?:
    | {
        /** Since the version was replaced. */
        readonly days?: number | undefined;
        /** So many of them stay, whatever their age. */
        readonly newerVersions?: number | undefined;
      }
    | undefined;
  /** Days after which an upload in parts is given up. */
  readonly abortUploadDays?: number | undefined;
  readonly transitions: readonly Transition[];
  readonly noncurrentTransitions: readonly (Transition & { readonly newerVersions?: number | undefined })[];
}

export interface Lifecycle {
  readonly rules: readonly LifecycleRule[];
  /** As MinIO writes it. Clients are not shown it. */
  readonly expiryUpdatedAt?: string | undefined;
}

/** The document as it is kept. */
export function storedLifecycle(lifecycle: Lifecycle): string {
  return xmlRoot(
    'LifecycleConfiguration',
    lifecycle.rules.map(ruleElement).join('') + element('ExpiryUpdatedAt', lifecycle.expiryUpdatedAt),
  );
}

/** The document as clients see it. */
export function lifecycleDocument({ rules }: Lifecycle): string {
  return xmlDocument('LifecycleConfiguration', rules.map(ruleElement).join(''));
}

function ruleElement(rule: LifecycleRule): string {
  const { expiration, noncurrent, deleteMarkerDays, abortUploadDays, filter } = rule;
  return wrap(
    'Rule',
    element('ID', rule.id) +
      element('Status', rule.isEnabled ? 'Enabled' : 'Disabled') +
      (rule.isOldForm ? element('Prefix', filter.prefix) : filterElement(filter)) +
      (expiration === undefined
        ? ''
        : wrap(
            'Expiration',
            termElements(expiration) +
              element('ExpiredObjectDeleteMarker', expiration.deleteMarker) +
              element('ExpiredObjectAllVersions', expiration.allVersions),
          )) +
      rule.transitions
        .map((transition) => wrap('Transition', termElements(transition) + element('StorageClass', transition.tier)))
        .join('') +
      (deleteMarkerDays === undefined ? '' : wrap('DelMarkerExpiration', element('Days', deleteMarkerDays))) +
      (noncurrent === undefined
        ? ''
        : wrap(
            'NoncurrentVersionExpiration',
            element('NoncurrentDays', noncurrent.days) + element('NewerNoncurrentVersions', noncurrent.newerVersions),
          )) +
      rule.noncurrentTransitions
        .map(({ days, newerVersions, tier }) =>
          wrap(
            'NoncurrentVersionTransition',
            element('NoncurrentDays', days) +
              element('NewerNoncurrentVersions', newerVersions) +
              element('StorageClass', tier),
          ),
        )
        .join('') +
      (abortUploadDays === undefined
        ? ''
        : wrap('AbortIncompleteMultipartUpload', element('DaysAfterInitiation', abortUploadDays))),
  );
}

function filterElement({ prefix, tags, sizeAbove, sizeBelow }: LifecycleFilter): string {
  const conditions = [
    element('Prefix', prefix),
    ...tags.map(([key, value]) => wrap('Tag', element('Key', key) + element('Value', value))),
    element('ObjectSizeGreaterThan', sizeAbove),
    element('ObjectSizeLessThan', sizeBelow),
  ].filter((condition) => condition !== '');
  return wrap('Filter', conditions.length > 1 ? wrap('And', conditions.join('')) : conditions.join(''));
}

function termElements({ days, dateMs }: Term): string {
  return element('Days', days) + element('Date', dateText(dateMs));
}

export function dateText(dateMs: number | undefined): string | undefined {
  return dateMs === undefined ? undefined : new Date(dateMs).toISOString().replace('.000', '');
}
