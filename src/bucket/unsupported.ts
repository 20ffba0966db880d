/** What MinIO does for a bucket by its settings and mts does not yet. A row goes when its rule is served. */
import type { BucketDocumentName } from '../format/index.js';
import type { BucketSettings } from './settings.js';

export interface UnsupportedRule {
  readonly document: BucketDocumentName;
  /** What in the document asks for something. */
  readonly asks: RegExp;
  /** What it means for the bucket. */
  readonly meaning: string;
}

export const UNSUPPORTED_RULES: readonly UnsupportedRule[] = [];

/** The rules that a bucket has. */
export function unsupportedRules({ documents }: Pick<BucketSettings, 'documents'>): UnsupportedRule[] {
  if (documents.size === 0) return [];
  return UNSUPPORTED_RULES.filter(({ document, asks }) =>
    asks.test(Buffer.from(documents.get(document) ?? []).toString()),
  );
}
