/** Compiles each source to its own file in dist/, for the tests and the manifest. `npm run lint` checks the types. */
import { buildSync } from 'esbuild';

export function compile(sources: readonly string[], root: string = process.cwd()): void {
  if (sources.length > 0)
    buildSync({ absWorkingDir: root, entryPoints: [...sources], outbase: '.', outdir: 'dist', target: 'node20.19' });
}
