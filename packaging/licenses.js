/** The licences of bundled packages must be distributed with their code. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const SEPARATOR = `\n${'-'.repeat(80)}\n\n`;

/** The name, version and licence texts of each package that contains one of `files`. */
export function licensesOf(files) {
  const folders = new Set(files.flatMap((path) => path.match(/^.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []));
  return [...new Set([...folders].map(licenseOf))].sort().join(SEPARATOR);
}

function licenseOf(folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((file) => file.isFile() && /^(?:licen[cs]e|copying|notice)/i.test(file.name))
    .map((file) => readFileSync(join(folder, file.name), 'utf8').trim());
  if (texts.length === 0) {
    if (license === undefined) throw new Error(`${folder} states no licence, so it cannot be distributed`);
    texts.push(`License: ${license}${author ? `\nAuthor: ${author.name ?? author}` : ''}`);
  }
  return `${name} ${version}\n\n${texts.join('\n\n')}\n`;
}
