/** Which of two states of an identity prevails, whether a delivery, a comparison or an exchange brought it. No I/O. */
import type { Document } from '../../iam/index.js';
import { timeMs } from '../state.js';

/** A member of the documents of users and access keys, which MinIO ignores. */
const CREATED = 'siteCreatedMs';

export const isCredential = (kind: string): boolean => kind === 'user' || kind === 'accessKey';

export const documentTimeMs = (document: Document | undefined): number =>
  timeMs([document?.['updatedAt'], document?.['UpdateDate']].find((value) => typeof value === 'string'));

export const withDocumentTime = (kind: string, document: Document, ms: number): Document => ({
  ...document,
  [kind === 'policy' ? 'UpdateDate' : 'updatedAt']: new Date(ms).toISOString(),
});

/** Distinguishes a user or access key from a removed one with the same name. */
export function creationTimeMs(document: Document): number {
  const { [CREATED]: createdMs, createdAt } = document;
  if (typeof createdMs === 'number') return createdMs;
  return typeof createdAt === 'string' ? timeMs(createdAt) : documentTimeMs(document);
}

export const withCreationTime = (document: Document, createdMs: number): Document => ({
  ...document,
  [CREATED]: createdMs,
});

/** What a site knows of the name of a user or access key. */
export interface Lineage {
  /** 0 if it knows of no removal. */
  readonly removedMs: number;
  /** Undefined if it has no such identity. */
  readonly createdMs: number | undefined;
}

/** True if `one` knows a removal that `other` has missed. It wins against all changes of the removed identity. */
export const revokes = (one: Lineage, other: Lineage): boolean =>
  one.removedMs > other.removedMs && (other.createdMs ?? 0) <= one.removedMs;

export interface DatedContent {
  readonly atMs: number;
  readonly content: string;
}

/** Of two different states, the later one. With equal times the shorter, such as the group with fewer members. */
export function prevails(one: DatedContent, other: DatedContent): boolean {
  const order = one.atMs - other.atMs || other.content.length - one.content.length;
  return order === 0 ? one.content < other.content : order > 0;
}
