/** One section of the bucket settings page. */
import type { ComponentChildren, JSX } from 'preact';

interface SectionProps {
  readonly title: string;
  readonly about: string;
  readonly children: ComponentChildren;
}

export const Section = ({ title, about, children }: SectionProps): JSX.Element => (
  <section>
    <div>
      <h2>{title}</h2>
      <p class="hint">{about}</p>
    </div>
    <div>{children}</div>
  </section>
);
