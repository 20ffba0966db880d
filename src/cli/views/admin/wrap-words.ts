/** Line breaks for sentences that contain names and commands. */

/** Breaks only between words, so a name is never cut. Text in backticks is broken only if it is wider than `width`. */
export function wrapWords(text: string, width: number, widthOf: (text: string) => number): string[] {
  const units = text.match(/`[^`]*`\S*|[^ ]+/g) ?? [];
  const lines: string[] = [];
  for (const word of units.flatMap((unit) => (widthOf(unit) > width ? unit.split(' ') : unit))) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length === 0 || widthOf(longer) > width) lines.push(word);
    else lines[lines.length - 1] = longer;
  }
  return lines;
}
