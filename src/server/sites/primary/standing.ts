/**
 * A site's standing: which site is the primary, and how much of the primary's history this site has. No I/O, and no
 * clock.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites, its
 * followers, copy them. The leader is the mts site that numbers these changes with a counter. It is the primary too,
 * unless the primary runs MinIO or an old release. A promotion makes another site the leader.
 */
import type { SchemaBuilders } from '../../../shared/encoding/index.js';
import { wireObject, type FieldOutput, type Site, type SiteState } from '../state.js';

/** `old` is a release of mts before 0.7. Like MinIO, it can be followed, but it cannot follow. */
const PRODUCTS = ['mts', 'minio', 'old'] as const;
export type Product = (typeof PRODUCTS)[number];

/** The reasons why it can be unclear whose state is right. The sites then stop copying. */
const DOUBTS = ['differs', 'restored', 'two-primaries'] as const;
export type Doubt = (typeof DOUBTS)[number];

const counterField = (v: SchemaBuilders) => v.pipe(v.number(), v.safeInteger(), v.minValue(-1));

export const termField = (v: SchemaBuilders) =>
  v.openFields({
    /** 0 until the first term: after an upgrade, a conversion from MinIO, or a join. */
    number: counterField(v),
    /** Random, to distinguish two promotions that have the same term number. */
    id: v.string(),
    /** The mts site that began the term. It is the primary, or owns what MinIO cannot store. */
    leader: v.string(),
    /** The site with MinIO or an old release that is the primary instead; empty if there is none. */
    source: v.string(),
    /** The number of the last term that began with `promote --force`. */
    forced: counterField(v),
    /** The sites that were equal to the primary when the term began. */
    equal: v.array(v.string()),
  });
/** The period in which one site is the primary. Sites are named by deployment ID. */
export type Term = FieldOutput<typeof termField>;

export const runField = (v: SchemaBuilders) =>
  v.openFields({ id: v.string(), term: counterField(v), last: counterField(v) });
/**
 * A run: the changes that the leader has counted since one of its processes started, up to the counter `last`. The
 * counter alone cannot show that the leader was restored from a backup, because the leader can count past its followers
 * again. But it does so in a new run, which the followers do not know.
 */
export type Run = FieldOutput<typeof runField>;

/** The fields that a site both stores and shows its peers. */
const commonFields = (v: SchemaBuilders) => ({
  term: termField(v),
  /** The site has all changes up to this counter; -1 before its first complete copy in a term. */
  copied: counterField(v),
  /** The number of the last term in which the site has begun to copy the primary. */
  followed: counterField(v),
  /** Why copying has stopped. It stays stopped until the next term. */
  doubt: v.optional(v.oneOf(DOUBTS)),
  /** True from a join until the first complete copy. */
  isJoining: v.boolean(),
  /** How many of the site's changes a new primary has overwritten. An administrator can list and clear them. */
  savedChanges: counterField(v),
});

export const standingField = (v: SchemaBuilders) =>
  v.openFields({
    ...commonFields(v),
    /** Oldest first. The last run is this site's position: the site has no later change. */
    runs: v.array(runField(v)),
    /** On the leader: the subjects of its last changes. A subject is the path of an identity, or a `bucketSubject`. */
    recent: v.array(v.string()),
    /** The paths of the accounts that were disabled here, and that the primary has not disabled yet. */
    held: v.array(v.string()),
    /** The subjects that a joining site has yet to add to the primary. */
    brings: v.optional(v.array(v.string())),
    /**
     * The sites that have joined in this term. If several sites run MinIO, one that is not in this list is preferred as
     * the primary, because a newcomer may not have received all identities and buckets yet.
     */
    newcomers: v.array(v.string()),
    /** By deployment ID: what each peer ran and had copied when it last responded. */
    peers: v.recordOf(v.openFields({ product: v.oneOf(PRODUCTS), copied: v.number() })),
  });
export type Standing = FieldOutput<typeof standingField>;

export const publishedField = (v: SchemaBuilders) =>
  wireObject(v, {
    ...commonFields(v),
    position: v.optional(runField(v)),
    heldAccounts: v.number(),
    copiedSecondsAgo: v.optional(v.number()),
    /** Why the site's last attempt to copy failed. */
    error: v.optional(v.string()),
  });
/** The part of its standing that a site shows its peers. */
export type Published = FieldOutput<typeof publishedField>;

export const NO_STANDING: Standing = {
  term: { number: 0, id: '', leader: '', source: '', forced: 0, equal: [] },
  runs: [],
  copied: -1,
  recent: [],
  followed: 0,
  held: [],
  savedChanges: 0,
  isJoining: false,
  newcomers: [],
  peers: {},
};

/** How many runs are kept. A follower that has missed more starts of the leader counts as diverged. */
const RUNS_MAX = 256;
/** How many entries `recent` keeps. A follower that has missed more changes reads everything. */
const RECENT_MAX = 100;

const BUCKET_PREFIX = 'buckets/';
export const bucketSubject = (name: string): string => BUCKET_PREFIX + name;
/** Undefined for the path of an identity. */
export const bucketIn = (subject: string): string | undefined =>
  subject.startsWith(BUCKET_PREFIX) ? subject.slice(BUCKET_PREFIX.length) : undefined;

/** True if a site with this history has every change up to the position. */
export const contains = (runs: readonly Run[], position: Run | undefined): boolean =>
  position !== undefined && runs.some(({ id, last }) => id === position.id && last >= position.last);

/** The member that has to be the primary because it cannot follow; undefined if all run this release. */
export function sourceOf({ peers }: SiteState, { term, peers: seen, newcomers }: Standing): Site | undefined {
  const running = (product: Product): Site[] =>
    peers.filter(({ deploymentID: id }) => (seen[id]?.product ?? (id === term.source && 'minio')) === product);
  const able = running('minio').length > 0 ? running('minio') : running('old');
  return (
    able.find(({ deploymentID }) => deploymentID === term.source) ??
    able.find(({ deploymentID }) => !newcomers.includes(deploymentID)) ??
    able[0]
  );
}

/** True unless the site ran MinIO or an old release when it last responded. */
export const canFollow = ({ peers }: Standing, { deploymentID }: Site): boolean =>
  (peers[deploymentID]?.product ?? 'mts') === 'mts';

/** Undefined if the leader was removed, or no longer runs this release. */
export const leaderOf = ({ sites }: SiteState, standing: Standing): Site | undefined =>
  sites.find((site) => site.deploymentID === standing.term.leader && canFollow(standing, site));

/** True once this site has begun to copy the primary of the current term, and has nothing left to bring to a join. */
export const isFollowing = ({ followed, term, brings }: Standing): boolean =>
  followed === term.number && brings === undefined;

/** `unsettled`: the members have changed or were upgraded, and no term has begun since. */
export type Stop = Doubt | 'unsettled';

export interface Roles {
  readonly stop?: undefined;
  readonly primary: Site;
  /** The same site as `primary`, unless MinIO or an old release is the primary. */
  readonly leader: Site;
}

/** The primary and the leader, or why the sites have none. */
export function rolesOf(
  state: SiteState,
  standing: Standing,
): Roles | { readonly stop: Stop; primary?: never; leader?: never } {
  const [leader, source] = [leaderOf(state, standing), sourceOf(state, standing)];
  if (standing.doubt !== undefined) return { stop: standing.doubt };
  if (leader === undefined || (source?.deploymentID ?? '') !== standing.term.source) return { stop: 'unsettled' };
  return { primary: source ?? leader, leader };
}

/** Adopts a later term. The site keeps its position until it copies the new leader. */
export function inTerm(standing: Standing, term: Term, doubt?: Doubt): Standing {
  // Forget what a peer runs if that contradicts the new term: it may have been upgraded since this site last reached
  // it.
  const peers = Object.entries(standing.peers).filter(([id, { product }]) =>
    id === term.source ? product !== 'mts' : product === 'mts',
  );
  return { ...standing, term, doubt, newcomers: [], peers: Object.fromEntries(peers) };
}

interface Observation {
  readonly id: string;
  readonly product: Product;
  readonly published: Published | undefined;
}

/**
 * The standing after a peer has responded. Returns its argument if nothing has changed.
 * @param standing must have been read after the peer responded
 */
export function observed(standing: Standing, self: string, { id, product, published }: Observation): Standing {
  let next = standing;
  if (published !== undefined && published.term.number > standing.term.number)
    // If a peer names this site as the leader of a term that this site does not know, this site was restored from a
    // backup.
    next = inTerm(standing, published.term, published.term.leader === self ? 'restored' : published.doubt);
  else if (published !== undefined && standing.doubt === undefined) {
    const doubt = doubtFrom(standing, self, published);
    if (doubt !== undefined) next = { ...standing, doubt };
  }
  const copied = published?.position?.term === next.term.number ? published.copied : -1;
  if (next.peers[id]?.product === product && next.peers[id].copied === copied) return next;
  const newcomers = next.newcomers.filter((one) => one !== id || product !== 'mts');
  return { ...next, newcomers, peers: { ...next.peers, [id]: { product, copied } } };
}

function doubtFrom({ term, runs }: Standing, self: string, theirs: Published): Doubt | undefined {
  if (term.number === 0 || theirs.term.number !== term.number) return undefined;
  if (theirs.term.id !== term.id) return 'two-primaries';
  const isAhead = term.leader === self && theirs.position?.term === term.number && !contains(runs, theirs.position);
  return isAhead ? 'restored' : theirs.doubt;
}

/** The leader's standing with one more change. @param newRun the ID of a run that begins with this change */
export function counted(standing: Standing, subject: string, newRun: string | undefined): Standing {
  const { runs, term, recent } = standing;
  const last = standing.copied + 1;
  const run = { id: newRun ?? runs.at(-1)?.id ?? '', term: term.number, last };
  return {
    ...standing,
    runs: [...(newRun === undefined ? runs.slice(0, -1) : runs), run].slice(-RUNS_MAX),
    copied: last,
    recent: [...recent, subject].slice(-RECENT_MAX),
  };
}

/**
 * Moves a follower's position to the end of the leader's `runs`. The position is an upper bound: the follower may have
 * changes up to there, while `copied` says which ones it certainly has.
 */
export function reaching(standing: Standing, runs: readonly Run[]): Standing {
  const isFirst = standing.runs.at(-1)?.term !== standing.term.number;
  if (!isFirst && contains(standing.runs, runs.at(-1))) return standing;
  return { ...standing, runs, recent: [], ...(isFirst && { copied: -1 }) };
}

/**
 * What a former leader has changed after the last change that the new leader had copied from it. Undefined if that is
 * unknown: the site was a follower, the new leader never copied it, or there are more changes than `recent` keeps.
 */
export function unsharedSubjects({ runs, copied, recent }: Standing, theirs: readonly Run[]): string[] | undefined {
  const shared = runs
    .filter(({ term }) => term === runs.at(-1)?.term)
    .flatMap(({ id, last }) => theirs.flatMap((run) => (run.id === id ? Math.min(run.last, last) : [])));
  const count = copied - Math.max(...shared);
  return count > 0 && count <= recent.length ? recent.slice(-count) : undefined;
}

/** The standing of a site that begins a term. */
export function leading(standing: Standing, term: Term): Standing {
  const { copied } = standing;
  // Drop the runs if the promotion was forced while MinIO was the primary. MinIO's changes are not counted, so the runs
  // could make a follower look up to date although it has changes that this site lacks.
  const hasHistory = copied >= 0 && (standing.term.source === '' || term.forced < term.number);
  const runs = hasHistory ? standing.runs.map((run) => ({ ...run, last: Math.min(run.last, copied) })) : [];
  const last = Math.max(copied, 0);
  return {
    ...inTerm(standing, term),
    runs: [...runs, { id: term.id, term: term.number, last }].slice(-RUNS_MAX),
    copied: last,
    recent: [],
    ...(term.source === '' && { followed: term.number, held: [], isJoining: false, brings: undefined }),
  };
}
