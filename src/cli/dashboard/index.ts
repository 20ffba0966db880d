/**
 * The terminal dashboard. State (`reducer.ts`), layout (`layout.ts`) and panel content (`panels/`) are pure functions.
 * Ink components compose the screen, and `screen.ts` writes the lines that have changed. Only `mts dashboard` loads
 * this module, because loading Ink takes a quarter of a second.
 */
export { runDashboard } from './dashboard.js';
