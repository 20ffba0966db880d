/** Background jobs in the admin API. This file has no imports, so the console can use it. */

/** `objects` counts versions. */
export interface JobAmount {
  readonly objects: number;
  readonly bytes: number;
}

/** One entry of `mts/jobs`. Times are in ISO 8601. */
export interface JobSummary {
  readonly id: string;
  readonly kind: string;
  readonly description: string;
  readonly state: 'running' | 'canceling' | 'completed' | 'failed' | 'canceled';
  readonly startedBy?: string | undefined;
  readonly started?: string | undefined;
  readonly updated?: string | undefined;
  /** When the work last advanced. */
  readonly progressed?: string | undefined;
  readonly ended?: string | undefined;
  readonly done: JobAmount;
  readonly failed: JobAmount;
  /** An estimate; 0 where it is unknown. */
  readonly total: JobAmount;
  /** Per second. */
  readonly rate: JobAmount;
  readonly percent?: number | undefined;
  readonly etaSeconds?: number | undefined;
  readonly canCancel: boolean;
  readonly canResume: boolean;
}

/** The response of `mts/jobs/status`. */
export interface JobDetails extends JobSummary {
  /** Why the job is waiting, or why it failed. */
  readonly error?: string | undefined;
  readonly counters: Readonly<Record<string, number>>;
  /** Lists at most 100 of the failures. */
  readonly failures: readonly {
    readonly bucket: string;
    readonly key: string;
    readonly versionId?: string | undefined;
    readonly reason: string;
  }[];
  /** One for each erasure set. */
  readonly tasks: readonly {
    readonly poolIndex: number;
    readonly setIndex: number;
    readonly state: 'waiting' | 'running' | 'completed' | 'failed';
    readonly node: string;
    readonly done: JobAmount;
    readonly failed: JobAmount;
    readonly bucket: string;
    readonly key: string;
    readonly error: string;
  }[];
}

/** One value of the `metrics` stream, as far as it concerns the scanner. */
export interface ScannerSample {
  readonly errors?: readonly string[] | null;
  readonly hosts?: readonly string[] | null;
  readonly aggregated?: {
    readonly scanner?: {
      readonly current_cycle?: number;
      readonly current_started?: string;
      readonly cycle_complete_times?: readonly string[] | null;
      readonly ongoing_buckets?: number;
      readonly life_time_ops?: Readonly<Record<string, number>>;
      readonly last_minute?: { readonly actions?: Readonly<Record<string, { readonly count: number }>> };
      readonly active?: readonly string[];
    };
  };
  readonly final?: boolean;
}
