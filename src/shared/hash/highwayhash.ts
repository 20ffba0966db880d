/**
 * HighwayHash-256 with the key that every MinIO release uses for bitrot protection.
 */
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { HighwayHash, WasmHighwayHash } from 'highwayhasher';

export const HIGHWAY_HASH_SIZE = 32;

const KEY = Buffer.from('4be734fa8e238acd263e83e6bb968552040f935da39f441497e09d1322de36a0', 'hex');

/**
 * From this size on the native hasher is faster. It has the higher throughput, but a fixed cost of 1.8 microseconds per
 * call, against 0.4 for the wasm hasher.
 */
const NATIVE_SIZE_MIN = 2048;

interface Hasher {
  hash256(key: Uint8Array, data: Uint8Array): Uint8Array;
  create(key: Uint8Array): { append(data: Uint8Array): void; finalize256(): Uint8Array };
}

interface Addon {
  readonly hash256: (key: Uint8Array, data: Uint8Array) => Uint8Array;
  readonly HighwayHasher: new (key: Uint8Array) => ReturnType<Hasher['create']>;
}

const native = await loadNative();
// Worker threads use the native hasher for small input too. They seldom hash small input, and loading the wasm hasher
// would cost each of them 1.5 MB.
const small: Hasher = native === undefined || isMainThread ? await WasmHighwayHash.loadModule() : native;
const large = native ?? small;

/**
 * Returns undefined if no native binary loads. The package ships binaries for glibc Linux, macOS and Windows. Other
 * platforms use its wasm, which is a fifth as fast.
 */
async function loadNative(): Promise<Hasher | undefined> {
  try {
    return process.platform === 'linux' && process.arch === 'x64' ? loadOwnCopy() : await HighwayHash.loadModule();
  } catch {
    return undefined;
  }
}

/**
 * Loads the copy of the addon that the build has patched to run on older glibc (packaging/bundle/old-glibc.ts). The
 * package's own file needs glibc 2.34.
 */
function loadOwnCopy(): Hasher {
  const module = { exports: {} as Addon };
  process.dlopen(module, fileURLToPath(new URL('../../../bundles/highwayhasher-linux-x64.node', import.meta.url)));
  const { hash256, HighwayHasher } = module.exports;
  return {
    hash256: (key, data) => new Uint8Array(hash256(key, data).buffer),
    create: (key) => new HighwayHasher(key),
  };
}

/** The 32-byte bitrot hash of `data`, which may lie in shared memory. */
export function highwayHash256(data: Uint8Array): Uint8Array {
  return (data.length < NATIVE_SIZE_MIN ? small : large).hash256(KEY, data);
}

/** Writes the bitrot hash of `data` into the first 32 bytes of `target`. */
export function highwayHash256Into(target: Uint8Array, data: Uint8Array): void {
  target.set(highwayHash256(data));
}

/** The same hash over bytes that come in chunks. */
export function createHighwayHash(): { update(chunk: Uint8Array): void; digest(): Uint8Array } {
  const hash = large.create(KEY);
  return { update: (chunk) => hash.append(chunk), digest: () => new Uint8Array(hash.finalize256()) };
}
