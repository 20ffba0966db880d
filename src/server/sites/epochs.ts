/**
 * An epoch is a period in the relation with one peer site. A record that a version was delivered to the peer holds only
 * within its epoch, so a new epoch can begin with steps that send the peer what it may lack. One begins at a join or a
 * removal, and when the peer turns out to be restored from a backup. To detect a restore, sites store growing numbers
 * (checkpoints) for each other: a restored peer has lost a checkpoint that it once confirmed.
 */
import { storedDocument, type SchemaBuilders } from '../../shared/encoding/index.js';
import { OWN_PREFIX, siteLock, type FieldOutput, type Site } from './state.js';
import type { Documents } from '../../engine/store/index.js';

/** The kinds of data that are sent at the start of an epoch. Only release 0.6 sends anything for `revocations`. */
export const EXCHANGE_STEPS = ['revocations', 'deletions', 'versions'] as const;
export type ExchangeStep = (typeof EXCHANGE_STEPS)[number];

const epochField = (v: SchemaBuilders) =>
  v.openFields({
    /** 0 for a site that was never a peer, or that joined under an earlier release. */
    number: v.number(),
    /** The last checkpoint that this site has stored for the peer. 0 if there is none, as for a MinIO peer. */
    held: v.number(),
    /** The last checkpoint that the peer has stored for this site. */
    confirmed: v.number(),
    /** What the peer has yet to get, in this order. */
    steps: v.array(v.oneOf(EXCHANGE_STEPS)),
    /** The position at which the first of `steps` resumes. */
    cursor: v.string(),
    /** The time of the last join of the two sites. */
    joinedMs: v.optional(v.number()),
    /** The time of the last join in which the peer, a former member, was added again. */
    returnedMs: v.optional(v.number()),
    /** For a former peer, if only one of the two sites was removed: whether this site stayed a member or left. */
    parting: v.optional(v.oneOf(['stayed', 'left'])),
  });
export type Epoch = FieldOutput<typeof epochField>;

const NO_EPOCH: Epoch = { number: 0, held: 0, confirmed: 0, steps: [], cursor: '' };
const stored = storedDocument<Epoch>({ name: 'epoch of a peer site', version: 1, schema: epochField });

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
