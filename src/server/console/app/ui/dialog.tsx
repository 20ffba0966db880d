/** A modal prompt or form. Escape closes it. A click outside does not, so that a stray click discards no input. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../base/text.js';
import { Problem } from './notes.js';

interface DialogProps {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly onClose: () => void;
  /** The label of the submit button. If it is undefined, the dialog has only a Close button. */
  readonly action?: string;
  readonly isDangerous?: boolean;
  readonly isBlocked?: boolean;
  readonly isBusy?: boolean;
  readonly error?: Error | undefined;
  readonly onSubmit?: () => void;
  readonly isWide?: boolean;
}

export function Dialog(props: DialogProps): JSX.Element {
  const { title, children, onClose, action, isDangerous, isBlocked, isBusy, error, onSubmit, isWide } = props;
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  // A layout effect opens the dialog before the next keystroke is handled, so that further typing goes to the dialog.
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    // Close the dialog before it is removed, so that the browser returns the focus to the element that had it before.
    return () => dialog?.close();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isBlocked !== true && isBusy !== true) onSubmit?.();
  };
  return (
    <dialog
      ref={element}
      class={isWide === true ? 'wide' : isDangerous === true ? 'confirmation' : ''}
      aria-labelledby={id}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
    >
      <form onSubmit={submit}>
        <h2 id={id}>{title}</h2>
        <div class="dialog-body">{children}</div>
        {error !== undefined && <Problem error={error} />}
        <div class="dialog-actions">
          <button type="button" onClick={onClose}>
            {action === undefined ? t('Close') : t('Cancel')}
          </button>
          {action !== undefined && (
            <button
              type="submit"
              class={isDangerous === true ? 'danger' : 'primary'}
              disabled={isBlocked === true || isBusy === true}
            >
              {action}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}
