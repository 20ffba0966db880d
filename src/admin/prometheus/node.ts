/** One node: its drives, its process, its scanner. */
import { allSets } from '../../cluster/index.js';
import type { DeliveryState } from '../../events/index.js';
import type { AdminContext } from '../context.js';
import type { DriveReport, NodeReport, ProcessReport } from '../node-report.js';
import { single, type Family, type Labels } from './exposition.js';

export function nodeFamilies(room: AdminContext, report: NodeReport): Family[] {
  const server = { server: report.endpoint };
  const [set] = allSets(room.deployment);
  return [
    ...driveFamilies(report.drives, server),
    ...(report.process === undefined ? [] : processFamilies(report, report.process, server)),
    ...scannerFamilies(report, server),
    ...eventFamilies(report, server),
    single(
      'gauge',
      'minio_node_storage_class_standard_parity',
      'Parity of the standard storage class.',
      server,
      set?.defaultParity ?? 0,
    ),
    single(
      'gauge',
      'minio_node_storage_class_rrs_parity',
      'Parity of the reduced redundancy storage class.',
      server,
      set?.reducedParity ?? 0,
    ),
    single(
      'counter',
      'minio_inter_node_traffic_received_bytes',
      'Bytes received from other nodes.',
      server,
      report.peerTraffic.receivedBytes,
    ),
    single(
      'counter',
      'minio_inter_node_traffic_sent_bytes',
      'Bytes sent to other nodes.',
      server,
      report.peerTraffic.sentBytes,
    ),
  ];
}

function eventFamilies({ eventTargets = {}, recordTargets = {} }: NodeReport, server: Labels): Family[] {
  const samples = (targets: typeof eventTargets, of: (state: DeliveryState) => number): Family['samples'] =>
    Object.entries(targets).map(([target, state]) => {
      const [id = '', kind = ''] = target.split(':');
      return [{ ...server, target_id: id, target_name: kind }, of(state)];
    });
  const perTarget = (
    type: Family['type'],
    name: string,
    help: string,
    of: (state: DeliveryState) => number,
  ): Family => ({
    name: `minio_notify_target_${name}`,
    help,
    type,
    samples: samples(eventTargets, of),
  });
  const deadLetterFamily = (
    type: Family['type'],
    name: string,
    help: string,
    field: 'deadLetters' | 'rejected',
  ): Family => ({
    name,
    help,
    type,
    // A node that runs an older release does not report these fields.
    samples: samples({ ...eventTargets, ...recordTargets }, (state) => state[field] || 0),
  });
  return [
    perTarget('gauge', 'queue_length', 'Events queued for the target.', ({ waiting }) => waiting),
    perTarget('counter', 'total_events', 'Events delivered to the target.', ({ sent }) => sent),
    perTarget(
      'counter',
      'failed_events',
      'Events dropped because the queue or the dead-letter store was full.',
      ({ refused }) => refused,
    ),
    deadLetterFamily('gauge', 'mts_target_dead_letters', 'Events in the dead-letter store.', 'deadLetters'),
    deadLetterFamily(
      'counter',
      'mts_target_rejected_events_total',
      'Events moved to the dead-letter store.',
      'rejected',
    ),
  ];
}

function driveFamilies(drives: readonly DriveReport[], server: Labels): Family[] {
  const online = drives.filter(({ state }) => state === 'ok').length;
  const perDrive = (
    type: Family['type'],
    name: string,
    help: string,
    of: (drive: DriveReport) => number | undefined,
  ): Family => ({
    name: `minio_node_drive_${name}`,
    help,
    type,
    samples: drives.flatMap((drive) => {
      const value = of(drive);
      return value === undefined ? [] : [[{ ...server, drive: drive.endpoint }, value] as const];
    }),
  });
  return [
    single('gauge', 'minio_node_drive_total', 'Number of drives on this node.', server, drives.length),
    single('gauge', 'minio_node_drive_online_total', 'Number of online drives on this node.', server, online),
    single(
      'gauge',
      'minio_node_drive_offline_total',
      'Number of offline drives on this node.',
      server,
      drives.length - online,
    ),
    perDrive('gauge', 'total_bytes', 'Total capacity of the drive, in bytes.', ({ space }) => space?.totalBytes),
    perDrive('gauge', 'used_bytes', 'Used space on the drive, in bytes.', ({ space }) => space?.usedBytes),
    perDrive('gauge', 'free_bytes', 'Free space on the drive, in bytes.', ({ space }) => space?.freeBytes),
    perDrive('gauge', 'free_inodes', 'Number of free inodes on the drive.', ({ space }) => space?.freeInodes),
    perDrive('gauge', 'io_waiting', 'Number of drive operations in progress.', ({ calls }) => calls?.waiting),
    perDrive(
      'counter',
      'errors_availability',
      'Drive operations that failed because the drive was offline or faulty.',
      ({ calls }) => (calls === undefined ? undefined : calls.availabilityErrors + calls.ioErrors),
    ),
    perDrive('counter', 'errors_timeout', 'Drive operations that timed out.', ({ calls }) => calls?.timeoutErrors),
    perDrive(
      'counter',
      'errors_ioerror',
      'Drive operations that failed with an I/O error.',
      ({ calls }) => calls?.ioErrors,
    ),
    {
      name: 'minio_node_drive_latency_us',
      help: 'Average latency of drive operations over the last minute, in microseconds.',
      type: 'gauge',
      samples: drives.flatMap(({ endpoint, calls }) =>
        Object.entries(calls?.recent ?? {}).map(
          ([name, { count, totalMs }]) =>
            [
              { ...server, drive: endpoint, api: `storage.${name}` },
              Math.round((totalMs * 1000) / Math.max(1, count)),
            ] as const,
        ),
      ),
    },
  ];
}

function processFamilies(report: NodeReport, process: ProcessReport, server: Labels): Family[] {
  const gauge = (name: string, help: string, value: number): Family =>
    single('gauge', `minio_node_${name}`, help, server, value);
  const counter = (name: string, help: string, value: number): Family =>
    single('counter', `minio_node_${name}`, help, server, value);
  return [
    gauge('file_descriptor_open_total', 'Number of open file descriptors.', process.openFiles),
    gauge('file_descriptor_limit_total', 'Limit on open file descriptors.', process.openFilesMax),
    gauge('go_routine_total', 'Number of threads in the process.', process.threads),
    counter('io_rchar_bytes', 'Bytes read by system calls.', process.readBytes),
    counter('io_wchar_bytes', 'Bytes written by system calls.', process.writtenBytes),
    counter('io_read_bytes', 'Bytes read from block devices.', process.deviceReadBytes),
    counter('io_write_bytes', 'Bytes written to block devices.', process.deviceWrittenBytes),
    counter('syscall_read_total', 'Number of read system calls.', process.readCalls),
    counter('syscall_write_total', 'Number of write system calls.', process.writeCalls),
    gauge('process_starttime_seconds', 'Server start time, in seconds since the Unix epoch.', report.startedMs / 1000),
    gauge('process_uptime_seconds', 'Server uptime, in seconds.', (report.nowMs - report.startedMs) / 1000),
    counter('process_cpu_total_seconds', 'Total CPU time, in seconds.', process.cpuSeconds),
    gauge('process_resident_memory_bytes', 'Resident memory size, in bytes.', process.residentBytes),
  ];
}

function scannerFamilies({ scanner, background }: NodeReport, server: Labels): Family[] {
  const counter = (name: string, help: string, value: number): Family =>
    single('counter', `minio_node_scanner_${name}`, help, server, value);
  return [
    counter('objects_scanned', 'Object versions scanned in the current scan cycle.', scanner?.scanned ?? 0),
    counter('versions_scanned', 'Object versions scanned in the current scan cycle.', scanner?.scanned ?? 0),
    counter(
      'directories_scanned',
      'Object versions checked on all their drives in the current scan cycle.',
      scanner?.checked ?? 0,
    ),
    counter(
      'bucket_scans_started',
      'Number of scan cycles started.',
      (scanner?.cycle ?? 0) + (scanner?.isRunning === true ? 1 : 0),
    ),
    counter('bucket_scans_finished', 'Number of scan cycles finished.', scanner?.cycle ?? 0),
    single(
      'gauge',
      'minio_node_healing_queue_length',
      'Number of objects queued for healing.',
      server,
      background?.queued ?? 0,
    ),
  ];
}
