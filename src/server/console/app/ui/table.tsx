/** A table with column headings and rows. */
import type { ComponentChildren, JSX } from 'preact';

export type Column =
  | string
  | {
      readonly title: string;
      /** `number` is right-aligned; `narrow-out` is hidden on a phone. */
      readonly class?: string;
      /** Hides the heading visually, but not from screen readers. */
      readonly isHidden?: boolean;
    };

interface TableProps {
  readonly columns: readonly Column[];
  readonly class?: string;
  readonly children: ComponentChildren;
}

export const Table = ({ columns, class: name = '', children }: TableProps): JSX.Element => (
  <table class={`list ${name}`.trim()}>
    <thead>
      <tr>
        {columns.map((column) => {
          const { title, class: side, isHidden = false } = typeof column === 'string' ? { title: column } : column;
          return (
            <th key={title} scope="col" class={side}>
              {isHidden ? <span class="hidden">{title}</span> : title}
            </th>
          );
        })}
      </tr>
    </thead>
    <tbody>{children}</tbody>
  </table>
);
