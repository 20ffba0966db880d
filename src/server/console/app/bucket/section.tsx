/** One section of the bucket settings page. */
import type { ComponentChildren, JSX } from 'preact';
import { t } from '../base/text.js';
import { Editable } from '../ui/controls.js';

interface SectionProps {
  readonly title: string;
  readonly about: string;
  readonly mayChange: boolean | undefined;
  readonly children: ComponentChildren;
}

export const Section = ({ title, about, mayChange, children }: SectionProps): JSX.Element => (
  <section>
    <div>
      <h2>{title}</h2>
      <p class="hint">{about}</p>
    </div>
    <div>
      <Editable isAllowed={mayChange}>{children}</Editable>
      {mayChange === false && <p class="hint">{t('You are not allowed to change this.')}</p>}
    </div>
  </section>
);
