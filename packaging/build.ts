/** `npm run build` runs all steps. With `--package`, it runs those that an installation needs. */
import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import bundles from '../bin/bundles.js';
import { ALL_STEPS, build } from './steps.js';

const { values } = parseArgs({ options: { package: { type: 'boolean' } } });
build(values.package ? ['kernels', 'console', 'bundles'] : ALL_STEPS);
// The bundles may have been built by another version of Node.js.
if (!existsSync(`dist/bundles/main.js${bundles.CACHE_SUFFIX}`)) bundles.writeCaches();
