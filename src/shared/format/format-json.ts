/**
 * `.minio.sys/format.json`: which drive of which deployment this is. One line of JSON, in these shapes:
 *
 * | generation      | releases           | shape                                                                               |
 * |-----------------|--------------------|-------------------------------------------------------------------------------------|
 * | fs 1            | 2016 to 2018       | {version:"1", format:"fs", fs:{version:"1"}}                                          |
 * | fs 2            | 2018 to 2022       | the same with fs.version "2", since 2018-08 with id                                  |
 * | xl 1            | 2016 to early 2018 | xl:{version:"1", disk, jbod:[...]}; no deployment id                                 |
 * | xl 2            | early 2018         | as xl 3                                                                              |
 * | xl 3            | since 2018         | id (since 2018-08), xl:{version:"3", this, sets:[[...],...], distributionAlgo}          |
 *
 * A single drive since 2022 is xl 3 with the format name "xl-single". A drive of xl 1 that was opened by a release of 2025 has
 * xl 3 with an empty id and an empty `this`.
 */
import { isRecord, SET_DRIVES_MAX } from '../base/index.js';
import { corrupt } from './corrupt.js';
import { parseJson } from './json-document.js';
import { isUuid } from './uuid.js';

/** How keys map to erasure sets: by the CRC-32 of the key (`CRCMOD`), or by its SipHash (both `SIPMOD` values). */
export type FormatAlgorithm = 'CRCMOD' | 'SIPMOD' | 'SIPMOD+PARITY';

export type FormatGeneration = 'fs 1' | 'fs 2' | 'xl 1' | 'xl 2' | 'xl 3';

export interface FormatJson {
  readonly generation: FormatGeneration;
  /** True for a single-drive deployment. */
  readonly isSingle: boolean;
  /** UUID, the same on all drives of all pools; empty before 2018-08 and if a 2025 release erased it. */
  readonly deploymentId: string;
  /** This drive's UUID; empty for FS drives and if a 2025 release erased it. */
  readonly driveId: string;
  /** UUIDs of the pool's drives, `sets[set][slot]`; empty for FS drives. */
  readonly sets: readonly (readonly string[])[];
  readonly algorithm: FormatAlgorithm;
}

/** Placeholder for an offline drive in some drive tables of 2018 to 2021; no drive has this ID. */
export const OFFLINE_DRIVE_ID = 'ffffffff-ffff-ffff-ffff-ffffffffffff';

const ALGORITHMS: readonly FormatAlgorithm[] = ['CRCMOD', 'SIPMOD', 'SIPMOD+PARITY'];
const WRITTEN_BY: Readonly<Record<FormatGeneration, string>> = {
  'fs 1': 'FS format version 1 (2016 to 2018)',
  'fs 2': 'FS format version 2 (2018 to 2022)',
  'xl 1': 'erasure format version 1 (2016 to early 2018)',
  'xl 2': 'erasure format version 2 (early 2018)',
  'xl 3': 'erasure format version 3 (since 2018)',
};

/** A generation in words, with the years of its releases. */
export function generationName(generation: FormatGeneration): string {
  return WRITTEN_BY[generation];
}

/** Decodes a format.json of any generation, ignoring unknown members. Throws metadata-corrupt. */
export function decodeFormatJson(bytes: Uint8Array): FormatJson {
  const document = parseObject(bytes);
  const version = textOf(document, 'version');
  if (version !== '1') throw corrupt(`format.json has the unsupported version "${shorten(version)}"; expected "1"`);
  const format = textOf(document, 'format');
  const deploymentId = idOf(document, 'id', 'the deployment');
  if (format === 'fs') return decodeFs(document, deploymentId);
  if (format !== 'xl' && format !== 'xl-single')
    throw corrupt(`format.json has the unknown backend "${shorten(format)}"; expected fs, xl or xl-single`);
  const xl = objectOf(document, 'xl');
  const xlVersion = textOf(xl, 'version');
  if (xlVersion === '1') return decodeXl1(xl);
  if (xlVersion !== '2' && xlVersion !== '3')
    throw corrupt(`format.json has the unsupported erasure format version "${shorten(xlVersion)}"; expected 1 to 3`);
  const driveId = idOf(xl, 'this', 'this drive');
  // A MinIO release of 2025 that upgrades an old drive erases the drive ID and the deployment ID together. A file that
  // lacks only the drive ID is corrupt.
  if (driveId === '' && (deploymentId !== '' || xl['this'] === undefined)) throw corrupt('format.json has no drive ID');
  const sets = setsOf(xl['sets']);
  const isSingle = format === 'xl-single';
  if (isSingle && (sets.length !== 1 || sets[0]?.length !== 1))
    throw corrupt('format.json declares a single drive but lists several');
  checkMembership(driveId, sets);
  const algorithm = textOf(xl, 'distributionAlgo');
  if (!isAlgorithm(algorithm))
    throw corrupt(`format.json has the unknown distribution algorithm "${shorten(algorithm)}"`);
  return { generation: xlVersion === '2' ? 'xl 2' : 'xl 3', isSingle, deploymentId, driveId, sets, algorithm };
}

/** Encodes as RELEASE.2025-10-15 does: always the newest generation. */
export function encodeFormatJson(format: Omit<FormatJson, 'generation'>): Uint8Array {
  const { isSingle, deploymentId, driveId, sets, algorithm } = format;
  return Buffer.from(
    JSON.stringify({
      version: '1',
      format: isSingle ? 'xl-single' : 'xl',
      id: deploymentId,
      xl: { version: '3', this: driveId, sets, distributionAlgo: algorithm },
    }),
  );
}

/**
 * Takes the format.json of another drive of the pool and replaces its drive ID; all other members, including unknown
 * ones, are preserved. Throws metadata-corrupt if `bytes` is not an erasure format.
 */
export function withDriveId(bytes: Uint8Array, driveId: string): Uint8Array {
  const document = parseObject(bytes);
  const xl = objectOf(document, 'xl');
  const member = xl['this'] !== undefined ? 'this' : xl['disk'] !== undefined ? 'disk' : 'drive';
  return Buffer.from(JSON.stringify({ ...document, xl: { ...xl, [member]: driveId } }));
}

/** Encodes generation `xl 1`, as the releases of 2016 and 2017 did. `ids` has the IDs of the set's drives, in order. */
export function encodeXl1(driveId: string, ids: readonly string[]): Uint8Array {
  return Buffer.from(JSON.stringify({ version: '1', format: 'xl', xl: { version: '1', disk: driveId, jbod: ids } }));
}

type JsonObject = Readonly<Record<string, unknown>>;

function decodeFs(document: JsonObject, deploymentId: string): FormatJson {
  const version = textOf(objectOf(document, 'fs'), 'version');
  if (version !== '1' && version !== '2')
    throw corrupt(`format.json has the unsupported FS format version "${shorten(version)}"; expected 1 or 2`);
  return {
    generation: version === '1' ? 'fs 1' : 'fs 2',
    isSingle: true,
    deploymentId,
    driveId: '',
    sets: [],
    algorithm: 'CRCMOD',
  };
}

function decodeXl1(xl: JsonObject): FormatJson {
  // MinIO releases of 2016 to 2018 wrote the drive's ID as `disk`. Releases of 2025 call the member `drive`.
  const driveId = idOf(xl, xl['disk'] === undefined ? 'drive' : 'disk', 'this drive');
  const sets = setsOf([xl['jbod']]);
  checkMembership(driveId, sets);
  return { generation: 'xl 1', isSingle: false, deploymentId: '', driveId, sets, algorithm: 'CRCMOD' };
}

function checkMembership(driveId: string, sets: readonly (readonly string[])[]): void {
  if (driveId !== '' && !sets.some((set) => set.includes(driveId)))
    throw corrupt(`format.json has the drive ID ${driveId}, which is not in its own drive list`);
}

function setsOf(value: unknown): string[][] {
  if (!Array.isArray(value) || value.length === 0) throw corrupt('format.json has no drive list');
  const seen = new Set<string>();
  const sets = value.map((set: unknown) => {
    if (!Array.isArray(set) || set.length === 0 || set.length > SET_DRIVES_MAX)
      throw corrupt(`format.json lists a set that does not have 1 to ${SET_DRIVES_MAX} drives`);
    return set.map((id: unknown) => {
      const text = typeof id === 'string' ? id.toLowerCase() : '';
      if (!isUuid(text)) throw corrupt('format.json lists a drive whose ID is not a UUID');
      if (seen.has(text) && text !== OFFLINE_DRIVE_ID) throw corrupt(`format.json lists the drive ${text} twice`);
      seen.add(text);
      return text;
    });
  });
  const size = sets[0]?.length;
  if (sets.some((set) => set.length !== size)) throw corrupt('format.json lists sets of different sizes');
  return sets;
}

function parseObject(bytes: Uint8Array): JsonObject {
  const value = parseJson(bytes, 'format.json');
  if (!isRecord(value)) throw corrupt('format.json is not a JSON object');
  return value;
}

function isAlgorithm(text: string): text is FormatAlgorithm {
  return (ALGORITHMS as readonly string[]).includes(text);
}

function objectOf(parent: JsonObject, name: string): JsonObject {
  const value = parent[name];
  if (!isRecord(value)) throw corrupt(`format.json has no field "${name}"`);
  return value;
}

function textOf(parent: JsonObject, name: string): string {
  const value = parent[name];
  if (typeof value !== 'string') throw corrupt(`format.json has no field "${name}"`);
  return value;
}

/** A UUID in lower case; empty where the member is missing or empty. */
function idOf(parent: JsonObject, name: string, what: string): string {
  const value = parent[name] ?? '';
  if (value === '') return '';
  if (typeof value !== 'string' || !isUuid(value)) throw corrupt(`the ID of ${what} in format.json is not a UUID`);
  return value.toLowerCase();
}

function shorten(text: string): string {
  return text.length > 20 ? `${text.slice(0, 20)}...` : text;
}
