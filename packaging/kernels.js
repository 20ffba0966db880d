/** Compiles the WebAssembly kernels in one process, because loading the compiler takes longer than compiling. */
import asc from 'assemblyscript/asc';

const KERNELS = [
  ['erasure', 'kernel', '--enable simd,threads --importMemory --sharedMemory --initialMemory 1 --maximumMemory 65536'],
  ['hash', 'md5', '--enable simd'],
];

for (const [module, name, options] of KERNELS) {
  const files = `src/shared/${module}/assembly/${name}.ts -o src/shared/${module}/${name}.wasm`;
  const args = `${files} -O3 --noAssert --converge --runtime stub ${options}`.split(' ');
  const { error } = await asc.main(args, { stdout: process.stdout, stderr: process.stderr });
  if (error) throw error;
}
