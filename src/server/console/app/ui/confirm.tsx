/**
 * The confirmation that precedes every destructive action.
 *
 * The dialog reads the action's plan from the server: the items, versions or settings that the action affects. Its
 * button is enabled only when the plan is complete. On confirmation the plan is read again, and the action runs only if
 * the plan is the same. Otherwise the dialog shows the new plan and asks again.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { toError } from '../../../../shared/base/error-text.js';
import { Cell, useCell } from '../base/cell.js';
import type { Consent } from '../base/consent.js';
import { isSame } from '../base/documents.js';
import { useAction } from '../base/load.js';
import { route } from '../base/route.js';
import { t } from '../base/text.js';
import { Dialog } from './dialog.js';
import { Problem, Waiting } from './notes.js';

interface Confirmation<Plan> {
  readonly title: string;
  /** The label of the button. */
  readonly action: string;
  /** Reads the plan, which is compared as JSON. Rejects if the action no longer applies to the server's state. */
  readonly read: (signal: AbortSignal) => Promise<Plan>;
  /** The rule, policy or version that is affected. */
  readonly subject?: (plan: Plan) => ComponentChildren;
  /** The effects of the action. Each string is shown as a paragraph, and `false` entries are skipped. */
  readonly consequences: (plan: Plan) => readonly (string | false)[];
  /**
   * Performs the action. Another client can still write after the plan was compared, so use a conditional request if
   * the API has one. If the promise rejects, the dialog stays open and shows the error.
   */
  readonly run: (consent: Consent, plan: Plan, closed: AbortSignal) => Promise<unknown>;
}

interface ConfirmProps<Plan> extends Confirmation<Plan> {
  /** The user's choices that `read` depends on. The plan is read again when they change. */
  readonly choices?: string;
  readonly isBlocked?: boolean;
  /** The controls with which the user sets `choices`, shown above the buttons. */
  readonly children?: (isBusy: boolean) => ComponentChildren;
  readonly onClose: () => void;
}

/** A confirmation dialog that can contain controls, such as a checkbox. If it needs none, call `confirmAction`. */
export function Confirm<Plan>(props: ConfirmProps<Plan>): JSX.Element {
  const { title, action, read, subject, consequences, choices = '', isBlocked = false, children, onClose } = props;
  const { ready, error: readError, readAgain } = usePlan(read, choices);
  const { isBusy, error, run } = useAction();
  const confirm = (plan: Plan): void =>
    run(async (closed) => {
      try {
        if (!isSame(plan, await read(closed)))
          throw new Error(t('This has changed since it was shown, so nothing was applied. Review and confirm again.'));
      } catch (reason) {
        if (closed.aborted) return;
        readAgain();
        throw reason;
      }
      if (closed.aborted) return;
      await props.run({} as Consent, plan, closed).catch((reason: unknown) => {
        readAgain();
        throw reason;
      });
      if (!closed.aborted) onClose();
    });
  return (
    <Dialog
      title={title}
      action={action}
      isDangerous
      isBlocked={isBlocked || ready === undefined}
      isBusy={isBusy}
      onSubmit={() => ready && confirm(ready.plan)}
      onClose={onClose}
    >
      {ready === undefined && readError === undefined && <Waiting />}
      {ready && subject && <div class="named">{subject(ready.plan)}</div>}
      {ready && consequences(ready.plan).map((text) => text !== false && <p key={text}>{text}</p>)}
      {error !== undefined && error.message !== readError?.message && <Problem error={error} />}
      {readError !== undefined && <Problem error={readError} onRetry={readAgain} />}
      {children?.(isBusy)}
    </Dialog>
  );
}

interface Reading<Plan> {
  readonly ready?: { readonly plan: Plan };
  readonly error?: Error;
}

/** Unlike `useLoad`, this never keeps an earlier value, because an outdated plan must not be confirmed. */
function usePlan<Plan>(read: Confirmation<Plan>['read'], choices: string): Reading<Plan> & { readAgain: () => void } {
  const [attempt, setAttempt] = useState(0);
  const what = `${attempt} ${choices}`;
  const [state, setState] = useState<Reading<Plan> & { readonly what?: string }>({});
  useEffect(() => {
    const replaced = new AbortController();
    void read(replaced.signal)
      .then(
        (plan) => ({ ready: { plan } }),
        (error: unknown) => ({ error: toError(error) }),
      )
      .then((reading) => replaced.signal.aborted || setState({ what, ...reading }));
    return () => {
      replaced.abort();
      setState({});
    };
  }, [what]);
  return { ...(state.what === what && state), readAgain: () => setAttempt((before) => before + 1) };
}

const pending = new Cell<JSX.Element | null>(null);
const close = (): void => pending.set(null);
let lastId = 0;

/** Opens a confirmation dialog. It replaces the one that an earlier call opened, if that is still open. */
export const confirmAction = <Plan,>(confirmation: Confirmation<Plan>): void =>
  pending.set(<Confirm key={++lastId} {...confirmation} onClose={close} />);

export function Confirmations(): JSX.Element | null {
  // Close the confirmation when the user navigates to another view or the session ends.
  useEffect(() => {
    const stop = route.follow(close);
    return () => {
      stop();
      close();
    };
  }, []);
  return useCell(pending);
}
