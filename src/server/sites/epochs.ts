/**
 * An epoch is a period in the relation with one peer site; after a new one begins, everything is sent to the peer
 * again. One begins with each join, and when the peer's drives turn out to be restored from a backup. To detect that,
 * sites store numbered checkpoints for each other: a restored peer has lost a checkpoint that it once confirmed.
 */
import { storedDocument } from '../../shared/encoding/index.js';
import { OWN_PREFIX, siteLock, type Site } from './state.js';
import type { Documents } from '../../engine/store/index.js';

export interface Epoch {
  /** 0 for a site that was never a peer, or that joined under an earlier release. */
  readonly number: number;
  /** The last checkpoint that this site has stored for the peer. */
  readonly held: number;
  /** The last checkpoint that the peer has stored for this site. */
  readonly confirmed: number;
  /** What the peer has yet to get, in this order. */
  readonly steps: readonly ExchangeStep[];
  /** The position at which the first of `steps` resumes. */
  readonly cursor: string;
  /** The time of the last join of the two sites. */
  readonly joinedMs?: number | undefined;
  /** The time of the last join in which the peer returned to this site's group. */
  readonly returnedMs?: number | undefined;
  /** For a former peer, if only one of the two sites was removed: whether this site stayed in the group or left it. */
  readonly parting?: 'stayed' | 'left' | undefined;
}

/** The kinds of data that are sent at the start of an epoch. Only release 0.6 sends anything for `revocations`. */
export const EXCHANGE_STEPS = ['revocations', 'deletions', 'versions'] as const;
export type ExchangeStep = (typeof EXCHANGE_STEPS)[number];

const NO_EPOCH: Epoch = { number: 0, held: 0, confirmed: 0, steps: [], cursor: '' };

const stored = storedDocument<Epoch>({
  name: 'epoch of a peer site',
  version: 1,
  schema: (v) =>
    v.openFields({
      number: v.number(),
      held: v.number(),
      confirmed: v.number(),
      steps: v.array(v.oneOf(EXCHANGE_STEPS)),
      cursor: v.string(),
      joinedMs: v.optional(v.number()),
      returnedMs: v.optional(v.number()),
      parting: v.optional(v.oneOf(['stayed', 'left'])),
    }),
});

type PeerId = Pick<Site, 'deploymentID'>;

const pathOf = ({ deploymentID }: PeerId): string => `${OWN_PREFIX}epochs/${deploymentID}.json`;

/**
 * True while a site may still hold data that its peer has deleted: it has lost a checkpoint, or the peer has not sent
 * all its deletions yet.
 * @param held the last checkpoint that the site holds for the peer
 * @param ofPeer the epoch that the peer keeps for the site
 */
export function isBehind(held: number, ofPeer: Pick<Epoch, 'confirmed' | 'steps'>): boolean {
  return held < ofPeer.confirmed || ofPeer.steps.some((step) => step !== 'versions');
}

export class Epochs {
  constructor(private readonly documents: Documents) {}

  async of(peer: PeerId): Promise<Epoch> {
    return (await this.documents.load(pathOf(peer), stored)) ?? NO_EPOCH;
  }

  /** The epochs of all current and former peers, by deployment ID. */
  async *all(): AsyncGenerator<readonly [string, Epoch], void> {
    for await (const { path } of this.documents.list(`${OWN_PREFIX}epochs/`)) {
      const deploymentID = path.slice(path.lastIndexOf('/') + 1, -'.json'.length);
      yield [deploymentID, await this.of({ deploymentID })];
    }
  }

  update(peer: PeerId, change: (epoch: Epoch) => Partial<Epoch>): Promise<Epoch> {
    const edit = (before = NO_EPOCH): Epoch => ({ ...before, ...change(before) });
    return this.documents.update(pathOf(peer), stored, edit, siteLock(`epoch/${peer.deploymentID}`));
  }

  /**
   * Begins the next epoch with `steps`. Unfinished steps of the previous epoch are added, and start from the beginning.
   */
  begin(peer: PeerId, steps: readonly ExchangeStep[], more: Partial<Epoch> = {}): Promise<Epoch> {
    return this.update(peer, (before) => ({
      number: before.number + 1,
      steps: EXCHANGE_STEPS.filter((step) => steps.includes(step) || before.steps.includes(step)),
      cursor: '',
      ...more,
    }));
  }
}
