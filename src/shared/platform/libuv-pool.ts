/** The number of threads in libuv's pool, which all threads of a process share. `bin/thread-pool.js` sets it. */
export function libuvPoolSize(): number {
  const size = Number.parseInt(process.env['UV_THREADPOOL_SIZE'] ?? '4', 10);
  return size > 0 ? Math.min(size, 1024) : 1;
}
