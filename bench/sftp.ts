/**
 * A 1 GiB file up and down with OpenSSH's sftp and its default settings, on four drives. With MTS_MINIO, a real MinIO gets
 * the same transfers. MTS_BENCH_SFTP_FLAGS passes flags to the client, such as a cipher.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { reservePort } from '../test/support/ports.js';
import { generateKey, OpenSsh } from '../test/support/clients/openssh.js';
import { BenchServer, KEYS, MIB } from './server.js';

const FILE_MIB = Number(process.env['MTS_BENCH_SFTP_MIB'] ?? 1024);
const FLAGS = process.env['MTS_BENCH_SFTP_FLAGS']?.split(' ') ?? [];
/** A slower transfer is stopped, and a download is then rated by the bytes that it has received. */
const DOWNLOAD_MS_MAX = 25_000;

/** MiB/s of the upload and of the download. */
async function measure(folder: string, minio?: string): Promise<[up: number, down: number]> {
  const [drives, source, copy] = [join(folder, 'drives'), join(folder, 'file'), join(folder, 'copy')];
  const port = await reservePort();
  const flags = [`--sftp=address=127.0.0.1:${port}`, `--sftp=ssh-private-key=${join(folder, 'host')}`];
  const words = [...flags, join(drives, 'd{1...4}')];
  const server = await BenchServer.start(drives, minio, { MINIO_BROWSER: 'off' }, words);
  try {
    const client = new OpenSsh(folder, port, KEYS);
    // MinIO opens the port after it reports that it is ready.
    for (let tries = 0; tries < 25 && !(await client.sftp(['mkdir bench'])).isOk; tries++) await sleep(200);
    const idleMb = server.peakMb;
    const transfer = async (command: 'put' | 'get', paths: string): Promise<number> => {
      execFileSync('sync', ['-f', folder]);
      const [startMs, cpuMs] = [performance.now(), server.cpuMs];
      const running = client.sftp([`${command} ${paths}`], ...FLAGS);
      const limit = setTimeout(() => command === 'get' && running.child.kill(), DOWNLOAD_MS_MAX);
      const { isOk, output } = await running;
      clearTimeout(limit);
      const seconds = (performance.now() - startMs) / 1000;
      if (!isOk && !running.child.killed) throw new Error(output);
      if (isOk && command === 'get') execFileSync('cmp', [source, copy]);
      const mib = isOk ? FILE_MIB : (statSync(copy).blocks * 512) / MIB;
      const cpu = ((server.cpuMs - cpuMs) / 1000 / (mib / 1024)).toFixed(1);
      console.log(
        `${server.endpoint.name} ${command} ${mib.toFixed(0)} MiB: ${(mib / seconds).toFixed(0)} MiB/s, ` +
          `server CPU time ${cpu} s/GiB, peak memory +${server.peakMb - idleMb} MB`,
      );
      return mib / seconds;
    };
    return [await transfer('put', `${source} bench/`), await transfer('get', `bench/file ${copy}`)];
  } finally {
    await server.stop();
    for (const path of [drives, copy]) rmSync(path, { recursive: true, force: true });
  }
}

export async function run(): Promise<void> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  try {
    generateKey(folder, 'host');
    for (let mib = 0; mib < FILE_MIB; mib++) appendFileSync(join(folder, 'file'), randomBytes(MIB));
    const [up, down] = await measure(folder);
    const minio = process.env['MTS_MINIO'];
    if (minio === undefined) return;
    const [minioUp, minioDown] = await measure(folder, minio);
    console.log(`ratio: put ${(up / minioUp).toFixed(2)}, get ${(down / minioDown).toFixed(2)}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
