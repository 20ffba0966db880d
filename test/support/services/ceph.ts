/** A Ceph cluster on loopback: one monitor, one OSD that keeps its data in memory, and the S3 gateway. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Service } from '../contracts/everyday-commands.js';
import { temporaryFolder } from '../folders.js';
import { reservePort } from '../ports.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';

class Daemon extends ServiceProcess {
  constructor(
    protected readonly command: ServiceCommand,
    port: number,
  ) {
    super(command.program, port);
  }
}

export async function startCeph(): Promise<Service> {
  const folder = temporaryFolder('ceph');
  const path = (name: string): string => join(String(folder), name);
  const [monitorPort, osdPort, port] = [await reservePort(), await reservePort(), await reservePort()];
  const [clusterId, osdId, monitor] = [randomUUID(), randomUUID(), `[v2:127.0.0.1:${monitorPort}]`];
  const settings = {
    fsid: clusterId,
    mon_host: monitor,
    ...{ auth_cluster_required: 'none', auth_service_required: 'none', auth_client_required: 'none' },
    ...{ ms_bind_msgr1: false, ms_mon_client_mode: 'crc', public_network: '127.0.0.0/8' },
    ...{ run_dir: path(''), crash_dir: path(''), admin_socket: '""', log_file: '""', mon_cluster_log_file: '""' },
    ...{ mon_data: path('mon'), mon_data_avail_crit: 0, paxos_propose_interval: 0.01, paxos_min_wait: 0.01 },
    ...{ osd_data: path('osd'), osd_objectstore: 'memstore', osd_crush_chooseleaf_type: 0 },
    ...{ osd_pool_default_size: 1, osd_pool_default_pg_num: 1, osd_pool_default_pg_autoscale_mode: 'off' },
    ...{ rgw_data: path('rgw'), rgw_frontends: `beast endpoint=127.0.0.1:${port}`, rgw_thread_pool_size: 16 },
  };
  writeFileSync(
    path('ceph.conf'),
    ['[global]', ...Object.entries(settings).map((pair) => pair.join(' = ')), ''].join('\n'),
  );
  for (const name of ['mon', 'osd', 'rgw']) mkdirSync(path(name));
  const env = { CEPH_CONF: path('ceph.conf') };
  const run = (program: string, ...args: string[]): Promise<unknown> =>
    promisify(execFile)(program, args, { env: { ...process.env, ...env } });
  const daemons: Daemon[] = [];
  const start = (ownPort: number, program: string, ...args: string[]): Promise<void> => {
    daemons.unshift(new Daemon({ program, args: ['-d', ...args], env }, ownPort));
    return daemons[0]!.listen();
  };
  const stop = async (): Promise<void> => {
    for (const daemon of daemons) await daemon[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  };
  try {
    await run('monmaptool', '--create', '--fsid', clusterId, '--addv', 'a', monitor, path('monmap'));
    await run('ceph-mon', '--mkfs', '-i', 'a', '--monmap', path('monmap'));
    await start(monitorPort, 'ceph-mon', '-i', 'a');
    // Debian's `ceph` needs Debian's Python, which need not be the first on the path.
    await run('/usr/bin/python3', '/usr/bin/ceph', 'osd', 'new', osdId);
    await run('ceph-osd', '--mkfs', '-i', '0', '--osd-uuid', osdId);
    await start(
      osdPort,
      'ceph-osd',
      '-i',
      '0',
      '--public-addr',
      `v2:127.0.0.1:${osdPort}`,
      '--cluster-addr',
      '127.0.0.1',
    );
    const keys = ['--access-key', ACCESS_KEY, '--secret-key', SECRET_KEY];
    await run('radosgw-admin', 'user', 'create', '--uid', 'test', '--display-name', 'test', ...keys);
    await start(port, 'radosgw');
  } catch (error) {
    await stop();
    throw error;
  }
  return { port, [Symbol.asyncDispose]: stop };
}
