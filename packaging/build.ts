/** `npm run build` runs all steps. With `--package`, it runs those that an installation needs. */
import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { ALL_STEPS, build } from './steps.js';

const { values } = parseArgs({ options: { package: { type: 'boolean' } } });
// The result may be released, so it must contain nothing from another commit or from older packages.
rmSync('dist', { recursive: true, force: true });
build(values.package ? ['kernels', 'console', 'bundles'] : ALL_STEPS);
