/**
 * Decides whether this site may copy the primary (the site on which all changes of identities and buckets are made
 * first), so that a copy never silently overwrites a change that only this site has.
 *
 * A snapshot is the primary's identities and buckets as they were just read. A term is the period in which one site is
 * the primary, and runs are a site's history of numbered changes. A forced promotion makes a site the primary although
 * other sites may have changes that it lacks.
 */
import type { SiteContext } from '../context.js';
import { accountIn, type Scope } from '../identities/shared.js';
import type { Peer } from '../peer.js';
import { differencesOf } from './differences.js';
import { ownSnapshot, type Snapshot } from './snapshots.js';
import { contains, reaching, unsharedSubjects, type Doubt } from './standing.js';
import type { View } from './standings.js';
import { forgetUnsentChanges, hasUnsentChanges } from './upgrade.js';

export class CopyGate {
  #hasCheckedOutbox = false;

  constructor(private readonly context: SiteContext) {}

  /**
   * Returns false, and stops replication, if this site may have changes that the primary's snapshot lacks. After a
   * forced promotion, it saves a list of those changes for the administrator instead, and returns true.
   */
  async mayCopy(view: View, peer: Peer, theirs: Snapshot, scope: Scope): Promise<boolean> {
    const { context } = this;
    const { standings, deploymentId, log } = context;
    const { state, standing } = view;
    const { term, runs, followed, isJoining } = standing;
    const stop = (doubt: Doubt): Promise<false> => {
      log.error('site replication has stopped copying identities and buckets; see "mts admin replicate status"');
      return standings.updateInTerm(standing, (now) => ({ ...now, doubt })).then(() => false);
    };
    // `isFirst`: this is the first copy in this term. `isKnown`: the primary's history has this site's last change.
    const isFirst = theirs.runs === undefined ? followed < term.number : runs.at(-1)?.term !== term.number;
    const isKnown = theirs.runs !== undefined && contains(theirs.runs, runs.at(-1));
    if (!isFirst && theirs.runs !== undefined && !isKnown) return stop('restored');
    // Release 0.6 may have left changes in this site's queue that never reached the other sites.
    const hasUnsent =
      scope !== 'extras' && (isFirst || !this.#hasCheckedOutbox) && (await hasUnsentChanges(context, state));
    if (!isFirst && hasUnsent) return stop('differs');
    const isVouchedFor = isJoining || term.equal.includes(deploymentId);
    const isForced = term.forced > followed;
    const isBlank = scope === 'extras' && runs.length === 0 && term.forced === 0;
    // A MinIO primary keeps no history to compare with. Unless this site has unsent changes, none is known to be lost.
    const losesNothing =
      !isFirst || isVouchedFor || (!hasUnsent && (isKnown || (peer.product === 'minio' && !isForced) || isBlank));
    if (!losesNothing && !isForced && scope !== 'extras') return stop('differs');
    if (!losesNothing) {
      const subjects = hasUnsent ? undefined : unsharedSubjects(standing, theirs.runs ?? []);
      await this.#save(view, peer, theirs, scope, subjects);
    }
    if (isFirst && scope !== 'extras') await forgetUnsentChanges(context, state);
    this.#hasCheckedOutbox ||= scope !== 'extras';
    const after = await standings.updateInTerm(standing, (now) => {
      const next = theirs.runs === undefined ? now : reaching(now, theirs.runs);
      return scope === 'extras' || next.followed === term.number ? next : { ...next, followed: term.number };
    });
    return after.term.id === term.id && after.doubt === undefined;
  }

  /**
   * Saves the differences for the administrator, and keeps the accounts disabled that only this site has disabled.
   * @param subjects what this site has changed; undefined if that is unknown, so that all differences are saved
   */
  async #save(
    { state }: View,
    { site }: Peer,
    theirs: Snapshot,
    scope: Scope,
    subjects: readonly string[] | undefined,
  ): Promise<void> {
    const { context } = this;
    const own = await ownSnapshot(context, state);
    const snapshots = [[state.self, own] as const, [site, theirs] as const];
    const differences = await differencesOf(context, state, snapshots, scope, subjects);
    if (differences.length === 0) return;
    await context.standings.save(differences);
    context.log.warn(
      `this site differs from the new primary ${site.name}; "mts admin replicate status" lists what it had`,
    );
    const isDisabledOnlyHere = (path: string): boolean =>
      accountIn(own.identities.documents.get(path))?.isEnabled === false &&
      accountIn(theirs.identities.documents.get(path))?.isEnabled === true;
    const disabled =
      scope === 'extras' ? [] : [...(subjects ?? own.identities.documents.keys())].filter(isDisabledOnlyHere);
    await context.standings.update((now) => ({ ...now, held: [...new Set([...now.held, ...disabled])] }));
  }
}
