/** Tracks which optional features a server lacks. This is learned from its responses, for each bucket separately. */
import { isS3Error } from './errors.js';
import { isTransient } from './retry.js';

interface Refusable {
  /** Matches the code and message of an error that names the feature. */
  readonly naming: RegExp;
  /** The feature needs its own permission, so it may be the cause of an AccessDenied. */
  readonly needsPermission?: true;
}

/** Optional features that a server may refuse. If its error names none of them, they are dropped in this order. */
const REFUSABLE = {
  'checksums in responses': { naming: /checksum/i },
  'conditional writes': { naming: /if-none-match|conditional/i },
  'conditional deletes': { naming: /if-match|conditional/i },
  'server-side copies': { naming: /copy-source-if|directive|CopyObject|UploadPartCopy/i },
  tags: { naming: /^(?!InvalidTag).*tagging/i },
  'retention or legal hold': { naming: /object.?lock/i, needsPermission: true },
  'KMS key': { naming: /kms|encryption/i, needsPermission: true },
  'storage class': { naming: /storage.?class/i, needsPermission: true },
  checksum: { naming: /^(?:Invalid|NotImplemented).*checksum/i, needsPermission: true },
  encryption: { naming: /kms|encryption/i, needsPermission: true },
} as const satisfies Record<string, Refusable>;

/** A request can be sent with or without each of these. */
export type Feature = keyof typeof REFUSABLE;

/**
 * Features that `attempt` does not handle. The code that uses one detects its absence and reports that with `learn`.
 */
type Trait = 'ranges' | 'MD5 as ETag' | 'opaque ETags' | 'DeleteObjects' | 'bodies without Content-MD5';

/** The features that a request leaves out, each with the reason. */
export type Omitted = ReadonlyMap<Feature, string>;

/** Services refuse an unknown header with 501, or with 400 and one of these codes. A refused HEAD has only its status. */
const VAGUE = /^(?:400|BadRequest|Invalid(?:Argument|Request|Header)|X?NotImplemented|NotSupported|Unsupported)/;

export class Support {
  readonly #reasons = new Map<string, string>();

  lacks(bucket: string, feature: Feature | Trait): boolean {
    return this.#reasons.size > 0 && this.#reasons.has(`${bucket}/${feature}/`);
  }

  /**
   * Records that the bucket lacks a feature.
   * @param value the refused value, if a bucket may refuse one value and accept another, as with storage classes
   */
  learn(bucket: string, feature: Feature | Trait, reason = '', value = ''): void {
    this.#reasons.set(`${bucket}/${feature}/${value}`, reason);
  }

  /** Calls `send` with the header that requests an object's checksums, or without it if the server refuses that. */
  async withChecksums<T>(bucket: string, send: (header: Readonly<Record<string, string>>) => Promise<T>): Promise<T> {
    const { result } = await this.attempt(bucket, { 'checksums in responses': '' }, (omitted) =>
      send(omitted.size > 0 ? {} : { 'x-amz-checksum-mode': 'ENABLED' }),
    );
    return result;
  }

  /**
   * Calls `send`, and after each refusal calls it again with one more feature omitted. Returns the result and the
   * features that the accepted request omitted.
   * @param wanted the features that the request would use, each with its value (such as the name of a storage class),
   * or with `''` if the feature takes no value
   */
  async attempt<T>(
    bucket: string,
    wanted: Partial<Record<Feature, string | undefined>>,
    send: (omitted: Omitted) => Promise<T>,
  ): Promise<{ readonly result: T; readonly omitted: Omitted }> {
    const omitted = new Map<Feature, string>();
    const features = (Object.keys(REFUSABLE) as Feature[]).filter((feature) => wanted[feature] !== undefined);
    for (const feature of features) {
      const reason = this.#reasons.get(`${bucket}/${feature}/${wanted[feature]}`);
      if (reason !== undefined) omitted.set(feature, reason);
    }
    const named: Feature[] = [];
    /**
     * The feature that was dropped last, if it was a guess because the error named no feature. If the next request
     * succeeds, the guess was right, and is remembered for the bucket.
     */
    let suspect: Feature | undefined;
    for (;;) {
      try {
        const result = await send(omitted);
        for (const feature of suspect === undefined ? named : [...named, suspect])
          this.learn(bucket, feature, omitted.get(feature), wanted[feature]);
        return { result, omitted };
      } catch (error) {
        if (!isS3Error(error) || isTransient(error) || ([404, 412].includes(error.status) && !/kms/i.test(error.code)))
          throw error;
        const sent = features.filter((feature) => !omitted.has(feature));
        const rule = (feature: Feature): Refusable => REFUSABLE[feature];
        const isVague = error.status === 501 || (error.status === 400 && VAGUE.test(error.code));
        const isDenied = error.code === 'AccessDenied';
        const candidates = sent.filter((feature) => isVague || rule(feature).needsPermission);
        const isNamed = (feature: Feature): boolean => rule(feature).naming.test(`${error.code} ${error.message}`);
        const byName = (error.status === 400 ? sent : candidates).find(isNamed);
        const feature = byName ?? (isVague || isDenied ? candidates[0] : undefined);
        if (feature === undefined) throw error;
        if (byName !== undefined) named.push(byName);
        // Do not remember a guess that follows AccessDenied or that drops the tags: the refusal may concern only this
        // object.
        suspect = byName !== undefined || isDenied || feature === 'tags' ? undefined : feature;
        omitted.set(feature, `the server refuses it (${error.message})`);
      }
    }
  }
}
