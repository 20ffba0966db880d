/** Saves a terminal's screen, as tmux captures it with its attributes, as a PNG image. */
import { openBrowser } from '../clients/browser.js';

const COLOURS = ['#484f58', '#ff7b72', '#3fb950', '#d29922', '#58a6ff', '#bc8cff', '#39c5cf', '#e6edf3'];
/** The attribute that each SGR code sets or resets. */
const STYLES: Readonly<Record<string, readonly [attribute: string, css: string]>> = {
  1: ['weight', 'font-weight:bold'],
  2: ['weight', 'opacity:.6'],
  22: ['weight', ''],
  7: ['reverse', 'background:#e6edf3;color:#0d1117'],
  27: ['reverse', ''],
  39: ['colour', ''],
  ...Object.fromEntries(COLOURS.map((colour, index) => [30 + index, ['colour', `color:${colour}`]])),
};
const SCREEN =
  "display:inline-block;margin:0;padding:12px;background:#0d1117;color:#e6edf3;font:15px/18px 'DejaVu Sans Mono'";

function htmlOf(painted: string): string {
  const style = new Map<string, string>();
  return painted.trimEnd().replace(/\u001b\[([\d;]*)m|[^\u001b]+/g, (text, codes?: string) => {
    if (codes === undefined)
      return `<span style="${[...style.values()].join(';')}">${text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</span>`;
    for (const code of codes.split(';')) {
      if (Number(code) === 0) style.clear();
      else if (STYLES[code] !== undefined) style.set(...STYLES[code]);
    }
    return '';
  });
}

/** @param screens by the path of their image */
export async function saveScreenshots(screens: ReadonlyMap<string, string>): Promise<void> {
  await using browser = await openBrowser();
  const page = await browser.newPage();
  for (const [path, painted] of screens) {
    await page.setContent(`<pre style="${SCREEN}">${htmlOf(painted)}</pre>`);
    await page.locator('pre').screenshot({ path });
  }
}
