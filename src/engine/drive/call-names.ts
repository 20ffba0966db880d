/** MinIO's names for the calls to a drive thread, as used in traces and metrics. */
import type { CallName, Calls } from './messages.js';

export const MINIO_CALLS: Readonly<Record<CallName, string>> = {
  attach: 'DiskInfo',
  probe: 'DiskInfo',
  close: 'DiskInfo',
  info: 'DiskInfo',
  makeVolume: 'MakeVol',
  statVolume: 'StatVol',
  listVolumes: 'ListVols',
  deleteVolume: 'DeleteVol',
  readFile: 'ReadAll',
  writeFile: 'WriteAll',
  listDir: 'ListDir',
  remove: 'Delete',
  readFiles: 'ReadParts',
  removeFiles: 'DeleteBulk',
  findUploads: 'ListDir',
  readXlMeta: 'ReadXL',
  stage: 'WriteMetadata',
  commit: 'RenameData',
  settle: 'DeleteAbandonedParts',
  listStaged: 'ListDir',
  commitPart: 'RenamePart',
  writePart: 'CreateFile',
  closePart: 'CreateFile',
  abortPart: 'Delete',
  reserveData: 'CreateFile',
  syncParts: 'CreateFile',
  dropParts: 'Delete',
  openData: 'ReadFileStream',
  readData: 'ReadFileStream',
  readFrames: 'ReadFileStream',
  closeData: 'ReadFileStream',
  statParts: 'CheckParts',
  verifyPart: 'VerifyFile',
  moveData: 'RenameFile',
  noteMissed: 'AppendFile',
  listMissed: 'ReadAll',
  missedBy: 'ReadAll',
  forgetMissed: 'Delete',
  openWalk: 'WalkDir',
  nextWalk: 'WalkDir',
  closeWalk: 'WalkDir',
  nextSweep: 'WalkDir',
  closeSweep: 'WalkDir',
  handleOrphan: 'DeleteAbandonedParts',
};

/** The volume and path of a call: its string arguments, except transaction IDs. */
export function pathOf(args: Calls[CallName]['args']): string {
  return args.filter((value): value is string => typeof value === 'string' && !UUID.test(value)).join('/');
}

const UUID = /^[0-9a-f]{8}-[0-9a-f-]{27}$/;
