/** What a seeded history of sites draws from. */

/** Each is one round of a history. */
export const EVENTS = ['add', 'restore', 'rejoin', 'rejoinEmpty', 'drill'] as const;
export type Event = (typeof EVENTS)[number];

/** Repeated for their weight. */
export const ACTIONS = [
  ...(['put', 'put', 'put', 'hide', 'hide', 'delete', 'delete', 'recreate', 'policy', 'policy'] as const),
  ...(['retention', 'hold', 'tag', 'lifecycle', 'resync', 'grant', 'grant', 'revoke', 'revoke'] as const),
  ...(['putDocs', 'user', 'user', 'user', 'folder', 'folder', 'nullTag', 'nullTag', 'backUp'] as const),
];
export type Action = (typeof ACTIONS)[number];
