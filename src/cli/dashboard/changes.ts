/**
 * Plans and makes the changes that the dashboard offers: taking a drive or node out of service, returning it to
 * service, and canceling a job. Each change uses the same steps and messages as the corresponding `mts` command.
 */
import { shell } from '../../shared/base/index.js';
import { loadAdmin, type Admin } from '../../shared/client/index.js';
import { confirmedByKey, Failure, failureSentence } from '../framework/index.js';
import { loadCluster, type WantedChange } from '../operations/index.js';
import { loadJobsView, loadMaintenanceView } from '../views/index.js';
import type { Change, Dialog } from './state.js';

const LIMIT_MS = 60_000;

interface Proposal {
  readonly sentences: readonly string[];
  readonly question: string;
  readonly make: () => Promise<Pick<Dialog, 'sentences' | 'isFailed'>>;
}

interface Steps {
  readonly command: string;
  /** The start of any error message. */
  readonly unable: string;
  readonly plan: (signal: AbortSignal) => Promise<Proposal>;
}

export class Changes {
  #planning: AbortController | undefined;
  /** Makes the change whose plan is on the screen. */
  #make: (() => Promise<void>) | undefined;

  constructor(
    private readonly admin: Admin,
    private readonly alias: string,
    private readonly onDialog: (dialog: Dialog) => void,
  ) {}

  /** Shows what the change would do, or why it is refused. Nothing is changed until `confirm` is called. */
  async plan({ action, name }: Change): Promise<void> {
    this.dismiss();
    const { signal } = (this.#planning = new AbortController());
    const { command, unable, plan } = await (action === 'cancel'
      ? this.#cancelSteps(name)
      : this.#maintenanceSteps({ action, name }));
    const show = (dialog: Omit<Dialog, 'command'>): void => {
      if (!signal.aborted) this.onDialog({ command, ...dialog });
    };
    const fail = (error: unknown): void =>
      show({ stage: 'ended', sentences: [failureSentence(new Failure(unable, error))], isFailed: true });
    show({ stage: 'planning', sentences: [] });
    await plan(AbortSignal.any([signal, AbortSignal.timeout(LIMIT_MS)])).then(({ sentences, question, make }) => {
      if (signal.aborted) return;
      this.#make = () => make().then((result) => show({ stage: 'ended', ...result }), fail);
      show({ stage: 'asking', sentences, question });
    }, fail);
  }

  async confirm(): Promise<void> {
    const make = this.#make;
    this.#make = undefined;
    await make?.();
  }

  dismiss(): void {
    this.#planning?.abort(new Error('closed'));
    this.#make = undefined;
  }

  async #maintenanceSteps(wanted: WantedChange): Promise<Steps> {
    const [{ planChange, makeChange }, view] = await Promise.all([loadCluster(), loadMaintenanceView()]);
    const { admin, alias } = this;
    return {
      command: view.changeCommand(wanted.action, alias, wanted.name),
      unable: view.unableTo(wanted.action, wanted.name),
      plan: async (signal) => {
        const change = await planChange(admin, wanted, signal);
        const refusal = view.refusalText(change);
        if (refusal !== undefined) throw new Error(refusal);
        return {
          sentences: view.planSentences(change),
          question: view.changeQuestion(change),
          make: async () => {
            const result = await makeChange(admin, confirmedByKey(change), AbortSignal.timeout(LIMIT_MS));
            return { sentences: view.resultSentences(change, result, alias), isFailed: view.hasFailed(change, result) };
          },
        };
      },
    };
  }

  async #cancelSteps(id: string): Promise<Steps> {
    const [{ JobsClient }, { canceledText }] = await Promise.all([loadAdmin(), loadJobsView()]);
    const jobs = new JobsClient(this.admin.s3);
    return {
      command: shell`mts admin jobs cancel ${this.alias} ${id}`,
      unable: 'Unable to cancel the job.',
      plan: async (signal) => {
        const { kind, description } = await jobs.status(id, signal);
        return {
          sentences: [
            `The ${kind} job${description && ` (${description})`} will stop. Its finished work is not undone.`,
          ],
          question: `Cancel job ${id}?`,
          make: async () => ({ sentences: [canceledText(await jobs.cancel(id))] }),
        };
      },
    };
  }
}
