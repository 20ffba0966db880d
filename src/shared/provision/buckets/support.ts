/** Finds the bucket settings of a provisioning file that a server would refuse or drop, before anything is changed. */
import { getOrInsert } from '../../base/index.js';
import { lifecycleDocument } from '../../bucket/index.js';
import {
  hasPeerSites,
  isS3Error,
  loadTiers,
  minioRelease,
  unknownLifecycleElement,
  type ServerInfo,
} from '../../client/index.js';
import type { Target } from '../target.js';
import { isEmpty, withoutField, type Entries, type Json, type SettingName } from '../types.js';
import { lifecycleRules } from './risks.js';
import { rulesOf } from './settings.js';

const ABORT = 'AbortIncompleteMultipartUpload';

export class Support {
  readonly warnings = new Set<string>();
  readonly #answers = new Map<string, Promise<unknown>>();

  constructor(private readonly target: Target) {}

  /**
   * Returns the declared settings without the parts that would have no effect on this server, and adds a warning for
   * each. A provisioning file may have such parts because the tool minio-config-cli accepts them.
   */
  async effective(bucket: string, declared: Entries['buckets']): Promise<Entries['buckets']> {
    const settings = { ...declared };
    const { rate, requests, ...quota } = declared.quota ?? {};
    if (rate !== undefined || requests !== undefined) {
      this.warnings.add(
        `Bucket ${bucket}: quota.rate and quota.requests are not set, because no server enforces them.`,
      );
      settings.quota = quota;
    }
    if (rulesOf(declared.lifecycle).some((rule) => ABORT in rule) && (await this.#isMinio())) {
      this.warnings.add(`Bucket ${bucket}: ${ABORT} is not set, because MinIO does not store it.`);
      const Rules = rulesOf(declared.lifecycle)
        .map((rule) => withoutField(rule, ABORT))
        .filter((rule) => Object.keys(rule).some((field) => /Expiration|Transition/.test(field)));
      settings.lifecycle = Rules.length > 0 ? { Rules } : {};
    }
    return settings;
  }

  /**
   * The reason why the server would refuse or drop a setting, or false if none is known.
   * @param current the setting's value on the server; undefined for a new bucket
   */
  async obstacle(name: SettingName, wanted: Json, current?: Json): Promise<string | false> {
    if (isEmpty(wanted)) return false;
    if (name === 'cors' || name === 'website') return (await this.#isMinio()) && 'MinIO does not support this setting';
    if (name === 'objectLock')
      return (
        current !== undefined &&
        isEmpty(current) &&
        (await this.#isMinio()) &&
        'MinIO can enable object lock only for a new bucket'
      );
    if (name === 'encryption') return this.#missingKey(wanted);
    if (name === 'notifications') return this.#missingTarget(wanted);
    return name === 'lifecycle' && this.#lifecycleObstacle(wanted);
  }

  /**
   * The date of the MinIO release. Undefined for an mts server, and if the credentials may not read the server info.
   */
  release(): Promise<string | undefined> {
    return this.#ask('release', () => minioRelease(this.target.s3));
  }

  /** True for a MinIO server that has peer sites, or that refuses to say whether it has. */
  async isMinioSite(): Promise<boolean> {
    if (!(await this.#isMinio())) return false;
    return (await this.#ask('sites', () => hasPeerSites(this.target.s3))) ?? true;
  }

  async #missingKey(wanted: Json): Promise<string | false> {
    if ((await this.#info()) === undefined) return false;
    const [{ ApplyServerSideEncryptionByDefault: rule } = {}] = rulesOf(wanted);
    const key = (rule as { readonly KMSMasterKeyID?: string }).KMSMasterKeyID?.replace(/^arn:aws:kms:/, '');
    const error = await this.#ask(`key ${key ?? ''}`, async () => {
      try {
        return (await this.target.admin.kmsKeyStatus(key))['encryption-error'];
      } catch (cause) {
        if (isS3Error(cause) && cause.status === 501) return 'no KMS is configured';
        throw cause;
      }
    });
    return Boolean(error) && `the server cannot encrypt: ${error}`;
  }

  async #missingTarget(wanted: Json): Promise<string | false> {
    const info = await this.#info();
    const known = (info?.sqsARN ?? []).map((arn) => arn.replace(/(?<=^arn:minio:sqs:)[^:]*/, ''));
    const missing = rulesOf(wanted, 'QueueConfigurations')
      .map(({ QueueArn }) => String(QueueArn))
      .find((arn) => !known.includes(arn));
    return (
      info !== undefined &&
      missing !== undefined &&
      `the server has no target ${missing}; it has ${known.join(', ') || 'none'}`
    );
  }

  async #lifecycleObstacle(wanted: Json): Promise<string | false> {
    const { s3 } = this.target;
    const rules = lifecycleRules(wanted);
    const unknown = await unknownLifecycleElement(lifecycleDocument({ rules }), () => this.release());
    if (unknown !== undefined) return `${unknown.element} needs MinIO RELEASE.${unknown.since} or later`;
    for (const { tier } of rules.flatMap((rule) => [...rule.transitions, ...rule.noncurrentTransitions])) {
      const tiers = await this.#ask('tiers', async () => new (await loadTiers()).TierCalls(s3).list());
      if (tiers?.every(({ Name }) => Name !== tier)) return `the server has no tier ${tier}`;
    }
    return false;
  }

  async #isMinio(): Promise<boolean> {
    return (await this.target.s3.identify()) === 'minio';
  }

  #info(): Promise<ServerInfo | undefined> {
    return this.#ask('info', () => this.target.admin.info());
  }

  /**
   * Calls `read` only once for each `question`, and caches the result. A server that applies a provisioning file at
   * startup plans many variants of a bucket's entry, which would otherwise repeat the same requests.
   */
  once<T>(question: string, read: () => Promise<T>): Promise<T> {
    return getOrInsert(this.#answers, question, read) as Promise<T>;
  }

  /**
   * Like `once`, but undefined if the server refuses the request. The check that needs the response is then skipped, so
   * an unsupported setting fails only when it is written.
   */
  #ask<T>(question: string, request: () => Promise<T>): Promise<T | undefined> {
    const unlessRefused = (error: unknown): undefined => {
      if (!isS3Error(error) || (error.status >= 500 && error.status !== 501)) throw error;
    };
    return this.once(question, () => request().catch(unlessRefused));
  }
}
