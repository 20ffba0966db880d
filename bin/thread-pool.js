'use strict';
// Sizes libuv's pool for a server. libuv starts all threads at the pool's first use, which is before the arguments are
// parsed, so the number of drives is estimated. The server divides whatever size results among its actual drives.
const { readFileSync } = require('node:fs');

/** For DNS, zlib, crypto and other files. */
const RESERVED = 8;
const THREADS_MIN = 32;
/** The limit of libuv. An idle thread takes about 12 KB. */
const THREADS_MAX = 1024;
const VARIABLES = ['MINIO_ARGS', 'MINIO_VOLUMES', 'MINIO_ENDPOINTS', 'MINIO_OPTS'];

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

module.exports = { threadPoolSize };
