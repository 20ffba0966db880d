/** The oracle of a history: what sites may hold, derived only from the requests and whether they were acknowledged. */

export const NONE = 'none';

/**
 * The identities and bucket settings of a site, by subject, such as `status of ann`. A subject that is left out has the
 * value `NONE`.
 */
export type State = Readonly<Record<string, string>>;

export class Expected {
  /** The value of the last acknowledged change, and those of later changes whose outcome is unknown. */
  readonly #values = new Map<string, Set<string>>();
  /** Values that can still arrive after later changes, such as a disabled status from a follower that is cut off. */
  readonly #underWay = new Map<string, Set<string>>();

  acknowledge(effect: State): void {
    for (const [subject, value] of Object.entries(effect)) this.#values.set(subject, new Set([value]));
  }

  acknowledgeUnlessRemoved(effect: State): void {
    for (const [subject, value] of Object.entries(effect)) this.#values.set(subject, new Set([value, NONE]));
  }

  /** For a request that has failed in a way that does not show whether it was applied. */
  mayHaveApplied(effect: State): void {
    for (const [subject, value] of Object.entries(effect))
      this.#values.set(subject, new Set([...(this.#values.get(subject) ?? [NONE]), value]));
  }

  mayArriveLater(effect: State): void {
    for (const [subject, value] of Object.entries(effect))
      this.#underWay.set(subject, new Set([...(this.#underWay.get(subject) ?? []), value]));
  }

  permitted(subject: string): string[] {
    return [...(this.#values.get(subject) ?? [NONE]), ...(this.#underWay.get(subject) ?? [])];
  }

  /** The subjects whose values in this state are not permitted. */
  violatedBy(state: State): string[] {
    const subjects = new Set([...this.#values.keys(), ...Object.keys(state)]);
    return [...subjects].filter((subject) => !this.permitted(subject).includes(state[subject] ?? NONE));
  }

  /** All sites have this state, and nothing is under way. */
  settle(state: State): void {
    this.#values.clear();
    this.#underWay.clear();
    this.acknowledge(state);
  }
}

export interface Version {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
}

export const nameOf = ({ bucket, key, versionId }: Version): string => `${bucket}/${key} ${versionId}`;

export const differences = (one: State, other: State): string[] =>
  [...new Set([...Object.keys(one), ...Object.keys(other)])].filter((subject) => one[subject] !== other[subject]);
