import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished, type MockInstance } from 'vitest';

/** Applies a spy on a built-in module to its named imports too, until the test ends. */
export function onBuiltin<Spy extends Pick<MockInstance, 'mockRestore'>>(spy: Spy): Spy {
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}
