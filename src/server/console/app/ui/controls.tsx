/** The buttons and inputs that several views use. */
import type { ComponentChildren, JSX } from 'preact';
import { t } from '../base/text.js';
import { Icon, type IconName } from './icon.js';

interface ButtonProps {
  readonly label: string;
  readonly onClick: () => void;
}

export const CreateButton = ({ label, onClick }: ButtonProps): JSX.Element => (
  <button type="button" class="primary" onClick={onClick}>
    <Icon name="plus" />
    {label}
  </button>
);

type IconButtonProps = ButtonProps & { readonly icon: IconName; readonly title?: string };

/** A button that shows only an icon. `label` is its name for screen readers. */
export const IconButton = ({ icon, label, ...rest }: IconButtonProps): JSX.Element => (
  <button type="button" class="quiet bare" aria-label={label} {...rest}>
    <Icon name={icon} />
  </button>
);

interface StatusButtonProps {
  readonly isEnabled: boolean;
  readonly isBusy: boolean;
  readonly onEnable: () => void;
  readonly onDisable: () => void;
}

export const StatusButton = ({ isEnabled, isBusy, onEnable, onDisable }: StatusButtonProps): JSX.Element => (
  <button type="button" class="quiet" disabled={isBusy} onClick={isEnabled ? onDisable : onEnable}>
    {isEnabled ? t('Disable') : t('Enable')}
  </button>
);

interface InputProps<T> {
  readonly label: string;
  readonly value: T;
  readonly onChange: (value: T) => void;
}

type CheckboxProps = InputProps<boolean> & { readonly hint?: string; readonly disabled?: boolean };

export const Checkbox = ({ label, hint, value, onChange, ...rest }: CheckboxProps): JSX.Element => (
  <label class="check">
    <input type="checkbox" checked={value} {...rest} onChange={(event) => onChange(event.currentTarget.checked)} />
    {hint === undefined ? (
      label
    ) : (
      <span>
        {label}
        <span class="hint">{hint}</span>
      </span>
    )}
  </label>
);

interface SelectProps<T> extends InputProps<T> {
  readonly options: readonly (readonly [value: string, text: string])[];
  readonly class?: string;
  readonly disabled?: boolean;
}

export const Select = <T extends string>({ label, options, onChange, ...rest }: SelectProps<T>): JSX.Element => (
  <select aria-label={label} {...rest} onChange={(event) => onChange(event.currentTarget.value as T)}>
    {options.map(([value, text]) => (
      <option key={value} value={value}>
        {text}
      </option>
    ))}
  </select>
);

type TextInputProps = InputProps<string> & { readonly placeholder?: string; readonly type?: 'search' };

/** A text input. `label` also serves as the placeholder, unless `placeholder` is given. */
export const TextInput = ({ label, onChange, ...rest }: TextInputProps): JSX.Element => (
  <input aria-label={label} placeholder={label} {...rest} onInput={(event) => onChange(event.currentTarget.value)} />
);

export const SearchInput = (props: TextInputProps): JSX.Element => (
  <span class="search">
    <Icon name="search" />
    <TextInput type="search" {...props} />
  </span>
);

interface EditableProps {
  /** Whether the user may change the setting; undefined until that is known. */
  readonly isAllowed: boolean | undefined;
  readonly children: ComponentChildren;
}

/** Shows a setting, with its controls disabled if the user may not change it. */
export const Editable = ({ isAllowed, children }: EditableProps): JSX.Element => (
  <fieldset class="editable" role="none" disabled={isAllowed === false}>
    {children}
  </fieldset>
);
