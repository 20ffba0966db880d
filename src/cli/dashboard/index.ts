/**
 * dashboard: the terminal dashboard. State (`reducer.ts`), layout (`layout.ts`) and panel content (`panels/`) are pure
 * functions; Ink components compose the frame, and `screen.ts` writes the changed lines. No other command loads it,
 * because loading Ink takes a quarter of a second.
 */
export { runDashboard } from './dashboard.js';
