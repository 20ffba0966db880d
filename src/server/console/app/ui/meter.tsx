/** A usage or progress bar. */
import type { JSX } from 'preact';

interface MeterProps {
  readonly label: string;
  /** 0 to 1. */
  readonly value: number;
  readonly tone?: 'plain' | 'good' | 'warn' | 'bad';
}

export const Meter = ({ label, value, tone = 'plain' }: MeterProps): JSX.Element => {
  const part = Math.max(0, Math.min(1, value));
  return (
    <span
      class={`meter ${tone}`}
      role="progressbar"
      aria-label={label}
      aria-valuenow={Math.round(part * 100)}
      aria-valuemin={0}
      aria-valuemax={100}
    >
      <i style={{ width: `${part * 100}%` }} />
    </span>
  );
};
