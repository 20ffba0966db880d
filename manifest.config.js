/** Writes oclif.manifest.json, from which the command line finds a command and its help without loading the others. */
import { writeFileSync } from 'node:fs';
import { Plugin, settings } from '@oclif/core';

// With NODE_ENV=test, oclif would record the paths of the TypeScript sources, which no bundle has.
settings.enableAutoTranspile = false;

const plugin = new Plugin({
  root: import.meta.dirname,
  type: 'core',
  ignoreManifest: true,
  errorOnManifestCreate: true,
  respectNoCacheDefault: true,
});
await plugin.load();
const commands = Object.fromEntries(Object.entries(plugin.manifest.commands).sort(([a], [b]) => (a < b ? -1 : 1)));
writeFileSync('oclif.manifest.json', `${JSON.stringify({ ...plugin.manifest, commands }, null, 2)}\n`);
