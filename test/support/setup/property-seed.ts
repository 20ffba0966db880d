/** Property tests use a fixed seed, so that a failure repeats. Set MTS_TEST_SEED to explore other cases. */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['MTS_TEST_SEED'] ?? 91_669_426) });
