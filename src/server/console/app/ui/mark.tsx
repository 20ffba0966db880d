/** The logo: healthy drives, and one that is being rebuilt from them. */
import type { JSX } from 'preact';

export const Mark = (): JSX.Element => (
  <svg class="mark" viewBox="0 0 22 20" aria-hidden="true">
    <rect x="1" y="2" width="4" height="16" rx="1.200" />
    <rect x="7" y="2" width="4" height="16" rx="1.200" />
    <rect x="13" y="2" width="4" height="16" rx="1.200" class="third" />
    <path d="M20.500 3v14" />
  </svg>
);
