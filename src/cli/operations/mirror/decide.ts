/**
 * What `mirror` and `diff` conclude about one name. The conclusion follows from facts alone, by the table below.
 *
 * An obstacle is an entry that is special or unreadable (see `Kind`). Properties are file attributes, metadata and
 * tags. A watch is a run of `mirror --watch`. A rollback mirrors a bucket's earlier state onto that bucket.
 */

/**
 * The state of a name on one side. `special` holds no data, as a pipe or a broken link. `covered` lies below an entry that
 * is special or unreadable. `doubtful` may have existed at the time of `--rewind`, although nothing shows that it did.
 */
export type Kind = 'absent' | 'file' | 'folder' | 'special' | 'unreadable' | 'covered' | 'doubtful';

export interface ListedFacts {
  readonly source: Kind;
  readonly target: Kind;
  /** `filter` stands for the patterns, the age and the storage class. */
  readonly excludedBy: 'nothing' | 'filter' | 'size';
  /**
   * True for a folder that is never created or removed as an entry of its own: a bucket, or a directory that exists
   * only because of its contents.
   */
  readonly isImplied: boolean;
  /** The target can have an entry of this name. */
  readonly isValidName: boolean;
  /**
   * Where the target's file came from: `initial` if this watch copied it from a file that existed before the watch,
   * `growing` if it copied a file that was written during the watch.
   */
  readonly origin: 'other' | 'initial' | 'growing';
  /** `never` is `--no-overwrite`, and `older` is `--update`. */
  readonly overwrite: 'no' | 'never' | 'older' | 'yes';
  readonly remove: boolean;
  readonly keepsBackups: boolean;
  readonly watchesFiles: boolean;
}

/** These facts cost a request or a read, so they are determined only if a decision depends on them. */
export interface CostlyFacts {
  /** The path is taken by an entry with another name: with `--links`, a file and a link share one. */
  readonly isOccupied: boolean;
  /** A file has the name of a directory that the new entry needs, or the reverse. */
  readonly isObstructed: boolean;
  /** The entry in the way is only in the target, and its removal frees the name. */
  readonly isObstructedByExtra: boolean;
  readonly isWritable: boolean;
  readonly isTargetNewer: boolean;
  readonly hasSameContent: boolean;
  readonly hasSameProperties: boolean;
  /** The target's content is the beginning of the source's, as after a copy of a file that was still being written. */
  readonly isFragment: boolean;
}

export type Facts = ListedFacts & CostlyFacts;

export type Decision =
  /** Nothing is done or counted. */
  | 'ignored'
  /** Nothing is done, because the target is equal, must be kept, or differs but may not be overwritten. */
  | ('equal' | 'kept' | 'conflict')
  /** The obstacle of that side is reported, or the reason why the name cannot be written. */
  | ('source-obstacle' | 'target-obstacle' | 'refused')
  /**
   * `complete` replaces a target that is the source's beginning, without a backup. `update` changes only properties.
   */
  | ('create' | 'replace' | 'complete' | 'update' | 'remove')
  /** The entry is created after the target-only entries in its way have been removed. */
  | 'displace';

type Condition = { readonly [Name in keyof Facts]?: Facts[Name] | readonly Facts[Name][] };

const LISTED: readonly Kind[] = ['file', 'folder', 'special', 'unreadable'];

/** The first row whose conditions all hold decides. */
const TABLE: readonly (readonly [Condition, Decision])[] = [
  [{ excludedBy: 'filter' }, 'ignored'],
  [{ excludedBy: 'size', origin: 'other' }, 'ignored'],
  // A file outside the size limits gets past this row only if this watch has copied its beginning before it outgrew
  // --max-size. The later rows then replace that partial copy, so that no truncated file stays in the target.
  [{ excludedBy: 'size', isFragment: false }, 'ignored'],

  [{ source: 'covered' }, 'ignored'],
  [{ source: 'doubtful', target: 'absent' }, 'ignored'],
  [{ source: ['special', 'unreadable', 'doubtful'] }, 'source-obstacle'],

  [{ source: 'absent', target: ['special', 'unreadable'] }, 'target-obstacle'],
  [{ source: 'absent', remove: true, isImplied: false }, 'remove'],
  [{ source: 'absent' }, 'ignored'],

  [{ source: 'folder', target: ['file', 'folder'], hasSameProperties: false }, 'update'],
  [{ source: 'folder', target: [...LISTED, 'covered'] }, 'ignored'],
  [{ source: 'folder', isImplied: true }, 'ignored'],

  [{ isValidName: false }, 'refused'],
  [{ target: 'absent', remove: true, isObstructedByExtra: true }, 'displace'],
  // A rollback can leave a folder object beside a file of its name. It holds no data, so it must not fail a restore.
  [{ source: 'folder', isObstructedByExtra: false, isObstructed: true }, 'ignored'],
  [{ target: 'absent', isObstructed: true }, 'refused'],
  [{ source: 'folder' }, 'create'],
  [{ target: 'absent', overwrite: 'yes' }, 'create'],
  [{ target: 'absent', isOccupied: false }, 'create'],
  [{ target: 'absent', overwrite: 'never' }, 'kept'],
  [{ target: 'absent', overwrite: 'no' }, 'conflict'],
  [{ target: 'absent', isTargetNewer: true }, 'kept'],
  [{ target: 'absent' }, 'replace'],

  [{ target: LISTED, overwrite: 'never', origin: 'other' }, 'kept'],
  // A link that leads out of the target is no obstacle as long as nothing has to be written to it.
  [{ target: 'file', isWritable: false, hasSameContent: true }, 'equal'],
  [{ isWritable: false }, 'refused'],
  [{ hasSameContent: true, hasSameProperties: true }, 'equal'],
  [{ overwrite: 'older', isTargetNewer: true }, 'kept'],
  [{ hasSameContent: true }, 'update'],
  [{ origin: 'growing', keepsBackups: true, isFragment: true }, 'complete'],
  [{ overwrite: ['yes', 'older'] }, 'replace'],
  // A watch cannot tell a writer's pause from its end, so it replaces its own copies, which may be incomplete.
  [{ origin: 'growing' }, 'replace'],
  [{ watchesFiles: true, isFragment: true }, 'replace'],
  [{ overwrite: 'never' }, 'kept'],
];

const ROWS = TABLE.map(([condition, decision]) => ({
  tests: Object.entries(condition).map(([name, values]) => ({
    name: name as keyof Facts,
    values: [values].flat() as unknown[],
  })),
  decision,
}));

/** Returns the decision, or the first missing fact on which it depends. */
export function decide(facts: ListedFacts & Partial<CostlyFacts>): Decision | { readonly needs: keyof CostlyFacts } {
  for (const { tests, decision } of ROWS) {
    const unmet = tests.find(({ name, values }) => !values.includes(facts[name]));
    if (unmet === undefined) return decision;
    if (facts[unmet.name] === undefined) return { needs: unmet.name as keyof CostlyFacts };
  }
  return 'conflict';
}

/** Decides, and adds to `facts` those that the decision depends on. */
export async function decideWith(
  facts: ListedFacts & Partial<CostlyFacts>,
  find: (fact: keyof CostlyFacts) => Promise<boolean> | boolean,
): Promise<Decision> {
  for (;;) {
    const result = decide(facts);
    if (typeof result === 'string') return result;
    (facts as Record<keyof CostlyFacts, boolean>)[result.needs] = await find(result.needs);
  }
}
