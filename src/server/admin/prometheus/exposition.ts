/** The Prometheus text format. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Family } from './group.js';

/** Other requests are served between batches of this many samples. */
const SAMPLES_PER_TURN = 2000;

/** Omits a metric that has no samples, including its HELP and TYPE lines. */
export async function renderMetrics(families: readonly Family[]): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let lines: string[] = [];
  for (const { name, help, type, labels, samples } of families) {
    let header = `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
    for (const [values, value] of samples) {
      const pairs = values.map((text, index) => `${labels[index] ?? ''}="${escape(text)}"`).join(',');
      lines.push(`${header}${name}${pairs === '' ? '' : `{${pairs}}`} ${renderNumber(value)}\n`);
      header = '';
      if (lines.length < SAMPLES_PER_TURN) continue;
      chunks.push(Buffer.from(lines.join('')));
      lines = [];
      await nextTurn();
    }
  }
  return Buffer.concat([...chunks, Buffer.from(lines.join(''))]);
}

function escape(text: string): string {
  return text.replace(/[\\"\n]/g, (character) => (character === '\n' ? '\\n' : `\\${character}`));
}

function renderNumber(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return value > 0 ? '+Inf' : '-Inf';
}
