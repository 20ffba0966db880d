/** Icons: SVG line drawings on a 20 by 20 grid, in the colour of the surrounding text. */
import type { JSX } from 'preact';

const PATHS = {
  bucket: 'M3.5 6h13l-1.4 10.5h-10.2zM3.5 6c0-3 13-3 13 0',
  folder: 'M2.5 5h5l1.5 2h8.5v8.5h-15z',
  file: 'M5 2.5h6.5L15 6v11.5H5zM11.5 2.5V6H15',
  cluster: 'M3 4h14v3.5H3zM3 10h14v3.5H3zM6 16.5h8M5.5 5.75h.01M5.5 11.75h.01',
  people:
    'M7.5 9.5a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM2.5 16.5c0-5 10-5 10 0M13 4a2.7 2.7 0 0 1 0 5.2M14.5 11.7c2 .5 3 2 3 4.8',
  policy: 'M10 2.5l6 2.5v4.5c0 4-2.5 6.5-6 8-3.5-1.5-6-4-6-8V5zM7.5 10l2 2 3.5-4',
  live: 'M2.5 10h3.5l2-5.5 4 11 2-5.5h3.5',
  search: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11zM13 13l4 4',
  upload: 'M10 13V3.5M6 7l4-4 4 4M3.5 13v3.5h13V13',
  uploadFolder: 'M2.5 5h5l1.5 2h8.5v8.5h-15zM10 13.5V9.5M8 11.3l2-2 2 2',
  download: 'M10 3.5V13M6 9.5l4 4 4-4M3.5 13v3.5h13V13',
  trash: 'M4 5.5h12M8 5.5V3.5h4v2M5.5 5.5l.8 11h7.4l.8-11M8.5 8.5v5M11.5 8.5v5',
  clock: 'M10 3a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM10 6v4l2.5 2',
  link: 'M8.5 11.5a3 3 0 0 0 4.2 0l3-3a3 3 0 0 0-4.2-4.2l-1 1M11.5 8.5a3 3 0 0 0-4.2 0l-3 3a3 3 0 0 0 4.2 4.2l1-1',
  plus: 'M10 4v12M4 10h12',
  close: 'M5 5l10 10M15 5L5 15',
  gear: 'M10 12.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM10 2.5v2M10 15.5v2M2.5 10h2M15.5 10h2M4.7 4.7l1.4 1.4M13.9 13.9l1.4 1.4M4.7 15.3l1.4-1.4M13.9 6.1l1.4-1.4',
  warning: 'M10 3l7.5 13.5h-15zM10 8v4M10 14.3h.01',
  user: 'M10 10a3.3 3.3 0 1 0 0-6.600 3.300 3.300 0 0 0 0 6.600zM3.500 17c0-6 13-6 13 0',
  exit: 'M8 3.5H3.500v13H8M7.500 10h10M14 6.500l3.500 3.500-3.500 3.500',
  heal: 'M7.500 3h5v4.500H17v5h-4.500V17h-5v-4.500H3v-5h4.500z',
} as const;

export type IconName = keyof typeof PATHS;

/** Hidden from screen readers: the adjacent text or the button's name gives the meaning. */
export const Icon = ({ name }: { readonly name: IconName }): JSX.Element => (
  <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
);
