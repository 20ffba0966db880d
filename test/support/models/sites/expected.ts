/** The states that sites may end in, derived only from the requests that they acknowledged. */

export const NONE = 'none';

interface Candidate {
  readonly value: string;
  /** Undefined once every site had it. */
  readonly site: string | undefined;
}

/** A value that any site can overwrite. Of concurrent writes any may win, but never one that a later write has seen. */
export class Register {
  #candidates: readonly Candidate[];

  constructor(
    value: string,
    /** Reads the value on a site. */
    readonly read: (site: string) => Promise<string>,
    private readonly isGrantList = false,
  ) {
    this.#candidates = [{ value, site: undefined }];
  }

  get values(): string[] {
    return this.#candidates.map(({ value }) => value);
  }

  /** For a list of grants, concurrent writes may also leave a part of one value: each keeps its own revocations. */
  permits(value: string): boolean {
    const isMerged = this.isGrantList && this.#candidates.length > 1;
    const isPartOf = (whole: string): boolean => value.split(',').every((entry) => whole.includes(entry));
    return this.values.some((one) => one === value || (isMerged && isPartOf(one)));
  }

  /** @param seen the value that the site showed before */
  write(site: string, value: string, seen: string): void {
    const isSeen = (one: Candidate): boolean => one.value === seen && seen !== NONE && seen !== 'ON';
    const concurrent = this.#candidates.filter((one) => one.site !== undefined && one.site !== site && !isSeen(one));
    this.#candidates = [...concurrent, { value, site }];
  }

  settle(value: string): void {
    this.#candidates = [{ value, site: undefined }];
  }
}

export interface Written {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  readonly etag: string;
  /** `either`: a forced deletion of the bucket may or may not have covered it. */
  disposition: 'kept' | 'deleted' | 'either';
  /** Every site has had it. */
  isSettled: boolean;
  /** A later DeleteObject of its key, by the clock of the deleting site. */
  hiddenAtMs?: number;
}

export interface Listed {
  readonly key: string;
  readonly versionId: string;
  readonly etag: string;
  readonly isLatest: boolean;
  readonly modifiedAt: Date;
}

export function versionViolations(written: readonly Written[], listed: readonly Listed[]): string[] {
  return written.flatMap(({ bucket, key, versionId, etag, disposition, hiddenAtMs = 0 }) => {
    const found = listed.find((one) => one.key === key && one.versionId === versionId && one.etag === etag);
    const name = `${bucket}/${key} (${versionId})`;
    if (found === undefined) return disposition === 'kept' ? [`lost: ${name}`] : [];
    if (disposition === 'deleted') return [`deleted version exists: ${name}`];
    return found.isLatest && found.modifiedAt.getTime() < hiddenAtMs ? [`deleted object is current: ${name}`] : [];
  });
}
