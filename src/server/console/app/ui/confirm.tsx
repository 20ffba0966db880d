/** The confirmation that precedes a destructive action and states its consequences. One is open at a time. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { Cell, useCell } from '../base/cell.js';
import { useAction } from '../base/load.js';
import { route } from '../base/route.js';
import { Dialog } from './dialog.js';

interface Confirmation {
  readonly title: string;
  /** The label of the button. */
  readonly action: string;
  /** The rule, policy or version that is affected. */
  readonly subject?: ComponentChildren;
  /** One paragraph each; `false` is skipped. */
  readonly consequences: readonly (string | false)[];
  /** If it rejects, the dialog stays open and shows the error. */
  readonly run: () => Promise<unknown>;
}

const pending = new Cell<Confirmation | undefined>(undefined);
const close = (): void => pending.set(undefined);

export const confirmAction = (confirmation: Confirmation): void => pending.set(confirmation);

export function Confirmations(): JSX.Element | null {
  const confirmation = useCell(pending);
  // Close the confirmation when the user navigates to another view or the session ends.
  useEffect(() => {
    const stop = route.follow(close);
    return () => {
      stop();
      close();
    };
  }, []);
  return confirmation === undefined ? null : <ConfirmDialog confirmation={confirmation} />;
}

function ConfirmDialog({ confirmation }: { readonly confirmation: Confirmation }): JSX.Element {
  const { title, action, subject, consequences } = confirmation;
  const { isBusy, error, run } = useAction();
  const submit = (): void =>
    run(async () => {
      await confirmation.run();
      if (pending.value === confirmation) close();
    });
  return (
    <Dialog title={title} action={action} isDangerous isBusy={isBusy} error={error} onSubmit={submit} onClose={close}>
      {subject !== undefined && <div class="named">{subject}</div>}
      {consequences.map((text) => text !== false && <p key={text}>{text}</p>)}
    </Dialog>
  );
}
