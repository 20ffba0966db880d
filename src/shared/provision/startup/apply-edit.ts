/** Applies the edit of a file at startup. An entry that is refused or fails is skipped, and the others are applied. */
import { errorMessage, mapParallel } from '../../base/index.js';
import type { ProvisioningFile } from '../file/read.js';
import { markOf } from '../identities/holds.js';
import { applyPlan, makePlan, type Plan } from '../plan.js';
import { ChangeRefused, CONCURRENCY, type Target } from '../target.js';
import { SECTIONS, type Declared, type Entries, type Json, type Section } from '../types.js';
import { acceptedSettings, bucketChecker, editedBucket } from './buckets.js';
import { editedIdentities } from './identities.js';
import { NOTHING_DECLARED, readServer, type ServerState } from './versions.js';

export interface Edit {
  readonly target: Target;
  readonly file: ProvisioningFile;
  readonly previous: Declared;
  /** The accounts that may get the secret key of the file. */
  readonly newSecrets: ReadonlySet<string>;
  /** True for the errors after which the caller repeats the run. */
  readonly isTemporary: (error: unknown) => boolean;
  readonly beforeStep: () => void | Promise<void>;
}

export interface Outcome {
  readonly changes: number;
  readonly warnings: readonly string[];
  /** The reasons, by entry, such as `user app`. */
  readonly skipped: ReadonlyMap<string, string>;
  /** A request that takes something away has failed. */
  readonly isIncomplete: boolean;
}

/** Each failed run reads the whole server again, so after this many only the removals are made. */
const RUNS_MAX = 20;
/** A copy of denials must exist before it is attached, and be attached before its holder leaves a group. */
const REMOVAL_ORDER = ['policies', 'users', 'groups', 'accessKeys', 'buckets'] as const;

export const applyEdit = (edit: Edit, current: ServerState): Promise<Outcome> => new EditRun(edit).run(current);

class EditRun {
  readonly #skipped = new Map<string, string>();
  /** The entry that each error belongs to, if that is known. */
  readonly #subjects = new Map<unknown, string>();
  readonly #warnings = new Set<string>();
  readonly #changed = new Set<string>();
  #hasFailedStep = false;

  constructor(private readonly edit: Edit) {}

  async run(first: ServerState): Promise<Outcome> {
    const { target, file, previous, newSecrets, isTemporary } = this.edit;
    let [current, isDone] = [first, false];
    for (let runs = 0; runs < RUNS_MAX && !isDone; runs++) {
      const before = this.#skipped.size;
      const declared = await this.#declared(current, previous, newSecrets, this.#skipped);
      isDone = await this.#attempt(declared, markOf(file.declared));
      if (isDone && before === 0) return this.#outcome(false);
      if (isDone) await this.#retryPolicies(current);
      current = await readServer(target, file.declared, isTemporary);
      if (this.#skipped.size === before) break;
    }
    this.#hasFailedStep = false;
    await this.#removeSingly(current);
    return this.#outcome(this.#hasFailedStep);
  }

  #outcome(isIncomplete: boolean): Outcome {
    return { changes: this.#changed.size, warnings: [...this.#warnings], skipped: this.#skipped, isIncomplete };
  }

  /** A policy can be too large for a state in between, which it does not need once all other changes are made. */
  async #retryPolicies(current: ServerState): Promise<void> {
    const { policies, buckets } = await this.#declared(current, this.edit.previous, new Set(), new Map());
    for (const [section, entries] of [
      ['policies', policies],
      ['buckets', buckets],
    ] as const)
      for (const [name, entry] of entries)
        if (this.#skipped.has(`${SECTIONS[section].kind} ${name}`))
          await this.#attempt({ ...NOTHING_DECLARED, [section]: new Map([[name, entry]]) });
  }

  /** Compared with itself, the file adds nothing. Each change is then safe alone, and no refusal blocks another. */
  async #removeSingly(current: ServerState): Promise<void> {
    const { file, newSecrets } = this.edit;
    const rotated = [...newSecrets].filter((name) => current.users.has(name) || current.accessKeys.has(name));
    const removals = await this.#declared(current, file.declared, new Set(rotated), new Map());
    for (const section of REMOVAL_ORDER)
      for (const [name, { user, ...entry }] of removals[section] as ReadonlyMap<string, Json>)
        for (const [field, value] of Object.entries(entry)) {
          const part = { ...(user !== undefined && { user }), [field]: value };
          await this.#attempt({ ...NOTHING_DECLARED, [section]: new Map([[name, part]]) });
        }
  }

  async #declared(
    current: ServerState,
    previous: Declared,
    newSecrets: ReadonlySet<string>,
    skipped: ReadonlyMap<string, string>,
  ): Promise<Declared> {
    const { target, file, isTemporary } = this.edit;
    const check = bucketChecker(target, file, isTemporary);
    const settingsOf = async (name: string, next: Entries['buckets']): Promise<Entries['buckets'] | undefined> => {
      const now = current.buckets.get(name);
      if (skipped.has(`bucket ${name}`) || (now === undefined && previous.buckets.has(name))) return undefined;
      if (now === undefined) return acceptedSettings(check, name, next, undefined);
      const edited = editedBucket(name, { current: now, previous: previous.buckets.get(name), next });
      if (Object.keys(edited).length === 0) return undefined;
      return acceptedSettings(check, name, edited, editedBucket(name, { current: now, previous: next, next }));
    };
    const buckets = await mapParallel([...file.declared.buckets], CONCURRENCY, async ([name, next]) => {
      const settings = await settingsOf(name, next);
      return settings === undefined ? [] : [[name, settings] as const];
    });
    const identities = editedIdentities({ current, previous, next: file.declared, newSecrets, skipped });
    return { ...identities, buckets: new Map(buckets.flat()) };
  }

  /** False after a refusal or a failure, whose entry is then skipped. */
  async #attempt(declared: Declared, holdMark?: string): Promise<boolean> {
    const { target, isTemporary, beforeStep } = this.edit;
    const file = { ...this.#withSubjects(declared), holdMark };
    this.#subjects.clear();
    try {
      const plan = await makePlan(target, file);
      // Startup removes only access keys that are about to expire, which would otherwise never end.
      for (const { action, kind, name, confirmation } of plan.changes)
        if (confirmation !== undefined && action !== 'remove')
          throw this.#note(`${kind} ${name}`, new Error(confirmation));
      for (const warning of plan.warnings) this.#warnings.add(warning);
      await applyPlan(target, file, this.#withStepSubjects(plan), beforeStep);
      for (const { kind, name } of plan.changes) this.#changed.add(`${kind} ${name}`);
      return true;
    } catch (error) {
      if (isTemporary(error)) throw error;
      if (error instanceof ChangeRefused) this.#note(error.subject, error);
      const known = this.#subjects.get(error) ?? this.#subjects.get((error as Error).cause);
      if (known === undefined) this.#warnings.add(`A part of ${file.name} is skipped: ${errorMessage(error)}`);
      else if (!this.#skipped.has(known)) this.#skipped.set(known, errorMessage(error));
      return false;
    }
  }

  #note<Failure>(subject: string, error: Failure): Failure {
    this.#subjects.set(error, subject.replace(/^the policy of /, ''));
    return error;
  }

  #withSubjects(declared: Declared): ProvisioningFile {
    const { file } = this.edit;
    const subjectOf = (section: Section, name: string): string => `${SECTIONS[section].kind} ${name}`;
    return {
      ...file,
      declared,
      problem: (place, text) => this.#note(subjectOf(place[0], place[1]), file.problem(place, text)),
      check: (place, work) => {
        try {
          return file.check(place, work);
        } catch (error) {
          throw this.#note(subjectOf(place[0], place[1]), error);
        }
      },
    };
  }

  #withStepSubjects(plan: Plan): Plan {
    const steps = plan.steps.map((step) => ({
      ...step,
      run: () =>
        step.run().catch((error: unknown) => {
          this.#hasFailedStep = true;
          throw this.#note(step.subject, error);
        }),
    }));
    return { ...plan, steps };
  }
}
