/** Patterns of policies, `find` and versioning exclusions: `*` matches any text, including slashes; `?` one character. */

const STAR = 42;
const QUESTION_MARK = 63;

const isPairAt = (text: string, at: number): boolean =>
  (text.charCodeAt(at) & 0xfc00) === 0xd800 && at + 1 < text.length;

/** Up to 16 characters of literal text from a position of the pattern. The limit keeps the search for it linear. */
const literalAt = (pattern: string, at: number): string => pattern.slice(at, at + 16).split(/[*?]/, 1)[0] ?? '';

/** Limits the CPU time of matching. `matchesWildcard` subtracts the steps that it takes. */
export interface StepBudget {
  steps: number;
}

/**
 * True when the whole text fits the pattern. Time is linear if the pattern has one `*` and no `?`, and grows with the
 * product of both lengths at most. For untrusted patterns, pass a budget. If `budget.steps` is negative afterwards,
 * matching may have stopped early, and the caller must ignore the result.
 */
export function matchesWildcard(pattern: string, text: string, budget?: StepBudget): boolean {
  let steps = (budget?.steps ?? Infinity) - 1;
  let p = 0;
  let t = 0;
  let starAt = -1;
  let resumeAt = 0;
  let lastStarAt: number | undefined;
  let needle: string | undefined;
  for (; t < text.length && steps >= 0; steps--) {
    const wanted = p < pattern.length ? pattern.charCodeAt(p) : -1;
    if (wanted === STAR) {
      starAt = p++;
      needle = undefined;
      if (lastStarAt === undefined) {
        lastStarAt = pattern.lastIndexOf('*');
        steps -= pattern.length - lastStarAt;
      }
      // What follows the last star can only match at the end.
      if (starAt === lastStarAt && !pattern.includes('?', p)) t = Math.max(t, text.length - (pattern.length - p));
      resumeAt = t;
    } else if (wanted === QUESTION_MARK || wanted === text.charCodeAt(t)) {
      t += wanted === QUESTION_MARK && isPairAt(text, t) ? 2 : 1;
      p += 1;
    } else if (starAt >= 0) {
      p = starAt + 1;
      const from = resumeAt + (isPairAt(text, resumeAt) ? 2 : 1);
      const found = text.indexOf((needle ??= literalAt(pattern, p)), from);
      steps -= ((found < 0 ? text.length : found) - from) >> 4;
      if (found < 0) break;
      t = resumeAt = found;
    } else break;
  }
  for (; t === text.length && p < pattern.length && pattern.charCodeAt(p) === STAR; p++) steps--;
  if (budget !== undefined) budget.steps = steps;
  return t === text.length && p === pattern.length;
}
