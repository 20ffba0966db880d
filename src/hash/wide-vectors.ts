/**
 * WebAssembly has only vectors of 128 bits. On a CPU with AVX2, V8 can join pairs of them, but calls that experimental. So
 * it is used only in the version that the tests cover, for one function, whose results the caller checks.
 */

/** That of Node.js 24. */
const TESTED_V8 = '13.6.';

/**
 * Calls `firstCall`, and has V8 compile the WebAssembly functions that run for the first time with vectors of 256 bits.
 * Does nothing and returns false on other platforms. V8's flags apply to the whole process, which mts must therefore own.
 */
export function compileWide(firstCall: () => void): boolean {
  const isTested = process.platform === 'linux' && process.arch === 'x64' && process.versions.v8.startsWith(TESTED_V8);
  if (!isTested || Reflect.get(process.config.variables, 'v8_enable_wasm_simd256_revec') !== 1) return false;
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  // Without the baseline compiler, the first call runs the final code.
  setFlagsFromString('--experimental-wasm-revectorize --no-liftoff');
  try {
    firstCall();
  } finally {
    setFlagsFromString('--no-experimental-wasm-revectorize --liftoff');
  }
  return true;
}
