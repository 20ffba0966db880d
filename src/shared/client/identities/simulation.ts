/** The request and response of the policy simulator. */

/** A request to simulate, and its sender: exactly one of `user`, `group`, `accessKey` and `anonymous` is set. */
export interface SimulationQuestion {
  readonly user?: string | undefined;
  readonly group?: string | undefined;
  readonly accessKey?: string | undefined;
  readonly anonymous?: boolean | undefined;
  readonly request: {
    readonly action: string;
    readonly bucket: string;
    readonly key: string;
    readonly versionId?: string | undefined;
    readonly conditions: Readonly<Record<string, readonly string[]>>;
  };
}

interface SimulatedStatement {
  /** `policy`, `session` or `bucket`. */
  readonly kind: string;
  readonly name: string;
  readonly position: number;
  /** Missing if the caller may not read the policy. */
  readonly document?: object;
}

export interface Simulation {
  readonly allowed: boolean;
  readonly reason: string;
  /** The statement that made the decision, if one did. */
  readonly statement?: SimulatedStatement;
  /** An Allow that would apply but for a condition. */
  readonly unmetStatement?: SimulatedStatement;
}
