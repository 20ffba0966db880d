/** How many bytes a bucket may hold. The document is MinIO's, in JSON. */

/** As MinIO stores and returns it. 0 means no limit. */
export interface Quota {
  /** The name of `size` in MinIO releases before 2024; mc still sets it. */
  readonly quota: number;
  readonly size: number;
  readonly rate: number;
  readonly requests: number;
  readonly quotatype?: 'hard';
}

export function bucketQuota(document: Uint8Array | undefined): Quota {
  const isSet = document !== undefined && document.length > 0;
  const kept = (isSet ? JSON.parse(Buffer.from(document).toString()) : {}) as Readonly<Record<string, unknown>>;
  const limit = (name: string): number => Number(kept[name] ?? 0) || 0;
  return {
    quota: limit('quota'),
    size: limit('size'),
    rate: limit('rate'),
    requests: limit('requests'),
    ...(kept['quotatype'] === 'hard' && { quotatype: 'hard' }),
  };
}

/** 0 means no limit. */
export function quotaBytes(document: Uint8Array | undefined): number {
  const { size, quota } = bucketQuota(document);
  return size || quota;
}
