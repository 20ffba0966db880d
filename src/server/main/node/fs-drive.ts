/**
 * Supports a drive in MinIO's legacy FS format, which has no erasure coding and is served read-only: describes it as a
 * deployment, and provides the messages for the operator.
 */
import type { DriveStatus, ErasureSet, OpenedDeployment } from '../../../engine/cluster/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import { generationName } from '../../../shared/format/index.js';
import type { FsDrive } from '../../../engine/store/index.js';

/** Tells the operator how to migrate to writable drives. The text starts in lower case, to be appended to a message. */
export function convertHint(path: string): string {
  return `to make changes, stop this server and migrate the objects to new drives: mts convert ${path} /mnt/new{1...4}`;
}

/** The notice in the startup banner. */
export function fsNotice({ path, format }: FsDrive): string {
  return (
    `${path} uses ${generationName(format.generation)}, which has no erasure coding, and is served READ ONLY; ` +
    `${convertHint(path)}`
  );
}

/** Presents the drive to probes and operators as one set with one drive. The store does not use this. */
export function fsDeployment({ path, format }: FsDrive, drive: Drive): OpenedDeployment {
  const set: ErasureSet = {
    poolIndex: 0,
    setIndex: 0,
    size: 1,
    id: '',
    defaultParity: 0,
    reducedParity: 0,
    drives: [drive],
    isHealing: () => false,
    isHealingUnknown: () => false,
    setHealing: () => undefined,
  };
  const status = (): DriveStatus => {
    const slotPosition = { poolIndex: 0, setIndex: 0, slot: 0 };
    return {
      ...slotPosition,
      path,
      drive,
      isOnline: drive.state === 'online',
      isHealing: false,
      isMisplaced: false,
      condition: 'ok',
      remark: '',
    };
  };
  return {
    deployment: { id: format.deploymentId, pools: [{ index: 0, commandLine: path, sets: [set], setIndexOf: () => 0 }] },
    statuses: () => [status()],
    findDrive: (name) => (name === path ? drive : undefined),
    checkDrives: async () => void (await drive.info().catch(() => undefined)),
    setClasses: () => undefined,
    close: () => drive.close(),
  };
}
