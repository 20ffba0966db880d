'use strict';
// Sizes libuv's thread pool, which runs the syncs of files. libuv starts all threads at the pool's first use, which is
// before the arguments are parsed. The arguments are therefore read only roughly, and a mistake affects only speed.
const { readFileSync } = require('node:fs');

/** For DNS, zlib, crypto and other files. */
const RESERVED = 8;
const THREADS_MIN = 32;
/** The limit of libuv. An idle thread takes about 12 KB. */
const THREADS_MAX = 1024;
const VARIABLES = ['MINIO_ARGS', 'MINIO_VOLUMES', 'MINIO_ENDPOINTS', 'MINIO_OPTS'];

/** Sets UV_THREADPOOL_SIZE for a server, and for a command that syncs many files, unless the user has set it. */
function sizeThreadPool(argv, environment, tasksMax) {
  if (argv[0] === 'server') environment.UV_THREADPOOL_SIZE ||= threadPoolSize(argv.slice(1), environment, tasksMax);
  else if (syncsManyFiles(argv)) environment.UV_THREADPOOL_SIZE ||= commandPoolSize(tasksMax);
}

/** Other commands keep libuv's four threads, because a script may run hundreds of them at once. */
function syncsManyFiles(argv) {
  const name = argv.find((word) => !word.startsWith('-'));
  if (name === 'cp' || name === 'mv') return argv.some((word) => /^--?recursive|^-[a-z]*r[a-z]*$/.test(word));
  return name === 'mirror' || name === 'convert' || name === 'rescue';
}

/** With libuv's four threads, disks that take 8 ms for a sync would store only 500 files per second in total. */
function commandPoolSize(tasksMax = taskLimit()) {
  return Math.max(4, Math.min(THREADS_MIN, Math.floor(tasksMax / 4)));
}

/** The size for a server, which divides it among its actual drives. */
function threadPoolSize(args, environment, tasksMax = taskLimit()) {
  const file = environment.MINIO_CONFIG_ENV_FILE;
  const config = file ? read(`/run/secrets/${file}`) || read(file) : '';
  const values = VARIABLES.map(
    (name) => new RegExp(`^\\s*(?:export\\s+)?${name}=(.*)`, 'm').exec(config)?.[1] ?? environment[name] ?? '',
  );
  const drives = driveCount([...args, ...values.join(' ').split(/[\s"']+/)]);
  const wanted = RESERVED + Math.max(Math.min(16 * drives, 128), 4 * drives);
  // libuv aborts the process if it cannot start a thread.
  return Math.max(THREADS_MIN, Math.min(wanted, THREADS_MAX, Math.floor(tasksMax / 4)));
}

/** Nodes usually have the same paths, so each counts once. Some values of flags count too. */
function driveCount(words) {
  const paths = words.map((word) => word.replace(/^https?:\/\/[^/]*/, '')).filter((word) => !/^-|^$|:\d+$/.test(word));
  let count = 0;
  for (const path of new Set(paths))
    count += [...path.matchAll(/\{([\da-f]+)\.\.\.([\da-f]+)\}/g)].reduce(
      (product, [, first, last]) => product * Math.max(1, boundOf(last) - boundOf(first) + 1 || 1),
      1,
    );
  return count;
}

const boundOf = (text) => Number.parseInt(text, /^\d+$/.test(text) ? 10 : 16);

/** The lowest limit on threads: that of the user, of the container, or of the service. */
function taskLimit() {
  const group = /^(?:0:|\d+:pids):(.*)/m.exec(read('/proc/self/cgroup'))?.[1] ?? '';
  const limits = ['', '/pids', group, `/pids${group}`].map((path) => read(`/sys/fs/cgroup${path}/pids.max`));
  limits.push(/^Max processes +(\d+)/m.exec(read('/proc/self/limits'))?.[1]);
  return Math.min(...limits.map((limit) => Number(limit) || Infinity));
}

function read(file) {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

module.exports = { sizeThreadPool, threadPoolSize };
