/** A labelled input. */
import type { ComponentChildren, JSX } from 'preact';
import { useId } from 'preact/hooks';

interface FieldProps {
  readonly label: string;
  readonly hint?: ComponentChildren;
  readonly children: (props: {
    readonly id: string;
    readonly 'aria-describedby': string | undefined;
  }) => ComponentChildren;
}

export function Field({ label, hint, children }: FieldProps): JSX.Element {
  const id = useId();
  const described = hint === undefined ? undefined : `${id}-hint`;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, 'aria-describedby': described })}
      {hint !== undefined && (
        <p class="hint" id={described}>
          {hint}
        </p>
      )}
    </div>
  );
}

interface TextFieldProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly hint?: ComponentChildren;
  readonly type?: 'text' | 'password' | 'number' | 'date' | 'datetime-local';
  readonly isFirst?: boolean;
  readonly more?: JSX.InputHTMLAttributes<HTMLInputElement>;
}

export const TextField = ({
  label,
  value,
  onChange,
  hint,
  type = 'text',
  isFirst,
  more,
}: TextFieldProps): JSX.Element => (
  <Field label={label} hint={hint}>
    {(props) => (
      <input
        {...props}
        type={type}
        value={value}
        autoFocus={isFirst}
        spellcheck={false}
        autocomplete="off"
        {...more}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    )}
  </Field>
);
