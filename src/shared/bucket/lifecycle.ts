/**
 * LifecycleConfiguration: the types of the rules, and their XML form for writing. expiry.ts evaluates them. MinIO adds
 * `ExpiredObjectAllVersions`, `DelMarkerExpiration` and `ExpiryUpdatedAt` to the document of S3.
 */
import { element, wrap, xmlDocument, xmlRoot } from '../encoding/index.js';
import type { Tag } from './tags.js';

export interface LifecycleFilter {
  readonly prefix?: string | undefined;
  readonly tags: readonly Tag[];
  /** Matches objects that are strictly larger than this many bytes. */
  readonly sizeAbove?: number | undefined;
  /** Matches objects that are strictly smaller than this many bytes. */
  readonly sizeBelow?: number | undefined;
}

/** A number of days or a date. The action is due at midnight UTC. */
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
  /** The rule has no Filter element, and any Prefix is directly inside it: S3's deprecated form from before 2016. */
  readonly isOldForm: boolean;
  /** Applies to the current version. */
  readonly expiration?:
    | (Term & {
        /** Removes a delete marker that is the only remaining version of its key. */
        readonly deleteMarker?: boolean | undefined;
        /** Also deletes the noncurrent versions. */
        readonly allVersions?: boolean | undefined;
      })
    | undefined;
  /** The age in days at which a current delete marker is deleted, together with all older versions of its key. */
  readonly deleteMarkerDays?: number | undefined;
  readonly noncurrent?:
    | {
        /** Days since the version became noncurrent. */
        readonly days?: number | undefined;
        /** The number of noncurrent versions to retain regardless of age. */
        readonly newerVersions?: number | undefined;
      }
    | undefined;
  /** Days after which an incomplete multipart upload is aborted. */
  readonly abortUploadDays?: number | undefined;
  readonly transitions: readonly Transition[];
  readonly noncurrentTransitions: readonly (Transition & { readonly newerVersions?: number | undefined })[];
}

export interface Lifecycle {
  readonly rules: readonly LifecycleRule[];
  /**
   * When the expiration rules last changed, as MinIO's timestamp text, for site replication. Not returned to clients.
   */
  readonly expiryUpdatedAt?: string | undefined;
}

/** The document in its stored form. */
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
