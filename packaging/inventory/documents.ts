/** The documents that say what a build contains. They have no timestamp, so equal builds have equal ones. */
import { manifestIn, ROOT } from '../project.js';
import type { Component } from './components.js';

const distinct = (components: readonly Component[]): Component[] =>
  [...new Map(components.map((one) => [one.purl, one])).values()].sort((a, b) => (a.purl < b.purl ? -1 : 1));

export const licenseFile = (components: readonly Component[]): string =>
  distinct(components)
    .map(
      ({ name, version, purl, licenseText }) =>
        `${name} ${version ?? '(version unknown)'}\n${purl}\n\n${licenseText}\n`,
    )
    .join(`\n${'-'.repeat(80)}\n\n`);

/** A software bill of materials in the CycloneDX format. */
export function sbomFile(included: readonly Component[]): string {
  const { name, version, license } = manifestIn(ROOT);
  const components = distinct(included).map(({ name, version, purl, cpe, license }) => ({
    type: 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    cpe,
    licenses: [{ expression: license }],
  }));
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    // No package URL: the name on npm belongs to another project.
    metadata: {
      component: { type: 'application', 'bom-ref': name, name, version, licenses: [{ expression: license }] },
    },
    components,
    dependencies: [{ ref: name, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}
