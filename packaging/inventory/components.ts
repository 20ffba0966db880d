/** Finds the third-party software in a build. Throws for any whose licence text is unknown. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { manifestIn } from '../project.js';
import { CRATES, PACKAGES, UNVERSIONED_CRATES, type Notice } from './notices.js';

export interface Component {
  readonly name: string;
  readonly version: string | undefined;
  /** The package URL and the CPE name, by which scanners look up vulnerabilities. */
  readonly purl: string;
  readonly cpe?: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly licenseText: string;
}

/** Where the build records the components of the bundles, for the release. */
export const BUNDLED_COMPONENTS = 'dist/components.json';

const unknown = (what: string): Error => new Error(`${what}. Add it to packaging/inventory/notices.ts.`);

function textOf([license, ...holders]: Notice): string {
  const terms = readFileSync(join(import.meta.dirname, `texts/${license}.txt`), 'utf8');
  return `${holders.map((holder) => `Copyright (c) ${holder}\n`).join('')}\n${terms}`.trim();
}

/** The directory of the package that contains a file; undefined for a file of mts. */
export const packageOf = (file: string): string | undefined => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0];

export function npmComponent(folder: string): Component {
  const { name, version, licenses, license = licenses?.map(({ type }) => type).join(' OR ') } = manifestIn(folder);
  if (license === undefined) throw new Error(`${name} states no licence, so it cannot be distributed.`);
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((file) => file.isFile() && /^(?:licen[cs]e|copying|notice)/i.test(file.name))
    .map((file) => readFileSync(join(folder, file.name), 'utf8').trim());
  if (texts.length === 0) {
    const notice = PACKAGES[name];
    if (notice?.[0] !== license) throw unknown(`${name} has no file with its licence, ${license}`);
    texts.push(textOf(notice));
  }
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return { name, version, purl, license, licenseText: texts.join('\n\n') };
}

function crate(name: string, version?: string): Component {
  const notice = CRATES[name];
  if (notice === undefined) throw unknown(`The licence of the Rust crate ${name} is unknown`);
  // The MPL requires telling recipients where the source is.
  const source = notice[0] === 'MPL-2.0' ? `Source: https://crates.io/crates/${name}\n\n` : '';
  const purl = `pkg:cargo/${name}${version === undefined ? '' : `@${version}`}`;
  return { name, version, purl, license: notice[0], licenseText: source + textOf(notice) };
}

/** A package with the crates in one of its binaries, which has the paths of their sources for panic messages. */
export function binaryComponents(folder: string, binary: string): Component[] {
  const owner = npmComponent(folder);
  const others = UNVERSIONED_CRATES[`${owner.name}@${owner.version}`];
  if (others === undefined) throw unknown(`The list of crates in ${owner.name} ${owner.version} is unknown`);
  const paths = readFileSync(binary, 'latin1').matchAll(/[\\/]([a-z][\w-]*)-(\d+\.\d+\.\d+)[\\/][\w\\/]*\.rs/g);
  const stated = [...paths].map(([, name = '', version]) => crate(name, version));
  const unstated = others.filter((name) => !stated.some((one) => one.name === name));
  return [owner, ...stated, ...unstated.map((name) => crate(name))];
}
