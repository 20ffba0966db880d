/** How `inspect` shows what one drive holds of an object. */
import type { ObjectSummary, ObjectReport, VersionReport } from '../../offline/index.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import type { Palette } from '../output/terminal.js';
import { formatJsonTime, formatTime } from '../output/time.js';

/** A heading, then for each version a table of its properties and one of its part files, if any. */
export async function objectReportText(report: ObjectReport, paint: Palette): Promise<string> {
  const { path, fileVersion, size, versions, others, isSound } = report;
  const count = `${versions.length} version${versions.length === 1 ? '' : 's'}`;
  const blocks = [`${paint.strong(path)}: version ${fileVersion}, ${size} bytes, ${count}`];
  for (const version of versions) blocks.push(await versionText(version, paint));
  if (others.length > 0) blocks.push(`Other entries in the object's directory: ${others.map(harmless).join(', ')}`);
  blocks.push(
    isSound ? paint.good('No problems found.') : paint.bad(`Problems found in ${faultyCount(versions)} of ${count}.`),
  );
  return blocks.join('\n');
}

/** The report as a JSON object. Byte strings that are not text appear as `hex:...`. */
export function objectReportObject(report: ObjectReport): object {
  const { path, fileVersion, size, indexSize, versions, others, isSound } = report;
  return {
    status: isSound ? 'success' : 'error',
    path,
    fileVersion,
    size,
    indexSize,
    versions: versions.map(versionObject),
    others,
  };
}

async function versionText(version: VersionReport, paint: Palette): Promise<string> {
  const { versionId, kind, isLatest, modTime, modTimeNs, signature, fault, writtenBy, object, metaSys } = version;
  const rows: [string, string][] = [
    ['Version', `${paint.version(versionId)}${isLatest ? ' (latest)' : ''}`],
    ['Kind', kind === 'delete-marker' ? paint.deleted(kind) : kind],
    ['Modified', `${formatTime(modTime)} (${modTimeNs} ns)`],
    ['Signature', signature],
  ];
  if (writtenBy !== undefined) rows.push(['Written by', releaseName(writtenBy)]);
  if (fault !== undefined) rows.push(['Problem', paint.bad(fault)]);
  if (object !== undefined) rows.push(...objectRows(object, paint));
  for (const [name, value] of metaSys) rows.push([harmless(name), bytesText(value)]);
  const tables = [await renderTable(['Field', 'Value'], rows)];
  if (object?.parts.some((part) => part.foundSize !== undefined) === true)
    tables.push(await partTable(object.parts, paint));
  return tables.join('\n');
}

function objectRows(object: ObjectSummary, paint: Palette): [string, string][] {
  const {
    size,
    kept,
    dataDir,
    dataShards,
    parityShards,
    blockSizeBytes,
    shardIndex,
    distribution,
    parts,
    metaUser,
    checksums,
    place: location,
    tier,
    inline,
    faults,
  } = object;
  const where = {
    inline: `inline, ${inline?.size ?? 0} bytes in ${inline?.frames ?? 0} frame${inline?.frames === 1 ? '' : 's'}`,
    files: parts.length === 1 ? '1 part file' : `${parts.length} part files`,
    remote: `in tier ${tier}; the drives hold only the metadata`,
  };
  const restored = tier === undefined || location === 'remote' ? '' : `, a copy restored from tier ${tier}`;
  return [
    ['Size', `${formatSize(size)} (${size} bytes)`],
    ...(kept === undefined
      ? []
      : [['Stored as', `${kept.as.join(', ')}; original size ${kept.clientSize} bytes`] as [string, string]]),
    ['Erasure', `${dataShards} data + ${parityShards} parity shards, blocks of ${formatSize(blockSizeBytes)}`],
    ['Shard', shardIndex === 0 ? 'unknown' : `${shardIndex}; shards by slot: ${distribution.join(' ')}`],
    ['Data dir', dataDir],
    ['Data', harmless(`${where[location]}${restored}`)],
    ...faults.map((fault): [string, string] => ['Problem', paint.bad(fault)]),
    ...checksums.map((checksum): [string, string] => ['Checksum', checksumText(checksum)]),
    ...[...metaUser].map(([name, value]): [string, string] => [harmless(name), harmless(value)]),
  ];
}

async function partTable(parts: ObjectSummary['parts'], paint: Palette): Promise<string> {
  const rows = parts.map(({ number, size, actualSize, fileSize, foundSize }) => {
    const found = foundSize === -1 ? 'missing' : String(foundSize ?? '');
    return [
      String(number),
      String(size),
      actualSize < 0 ? 'unknown' : String(actualSize),
      String(fileSize ?? ''),
      found,
      fileSize === foundSize ? paint.good('ok') : paint.bad('size mismatch'),
    ];
  });
  const alignments = ['right', 'right', 'right', 'right', 'right', 'left'] as const;
  return renderTable(['Part', 'Size', 'Original size', 'Expected file size', 'Actual file size', 'State'], rows, {
    alignments,
  });
}

function checksumText({
  algorithm,
  checksum,
  isTrailing,
  isFullObject,
  partCount,
  parts,
}: ObjectSummary['checksums'][number]): string {
  const kind =
    partCount === undefined
      ? ''
      : isFullObject
        ? `, of the whole object in ${partCount} parts`
        : `, of the checksums of ${partCount} parts`;
  const kept =
    parts === undefined || parts.length === 0
      ? ''
      : `: ${parts.map((part) => Buffer.from(part).toString('base64')).join(' ')}`;
  return `${algorithm} ${Buffer.from(checksum).toString('base64')}${isTrailing ? ', sent as a trailer' : ''}${kind}${kept}`;
}

function versionObject(version: VersionReport): object {
  const { object, metaSys, modTime, modTimeNs, writtenBy, ...rest } = version;
  return {
    ...rest,
    modTime: formatJsonTime(modTime),
    modTimeNs: String(modTimeNs),
    ...(writtenBy !== undefined && { writtenBy: releaseName(writtenBy) }),
    ...(object !== undefined && {
      ...object,
      metaUser: Object.fromEntries(object.metaUser),
      checksums: object.checksums.map((checksum) => ({
        ...checksum,
        checksum: Buffer.from(checksum.checksum).toString('base64'),
        ...(checksum.parts !== undefined && {
          parts: checksum.parts.map((part) => Buffer.from(part).toString('base64')),
        }),
      })),
    }),
    metaSys: Object.fromEntries([...metaSys].map(([name, value]) => [name, bytesText(value)])),
  };
}

function faultyCount(versions: readonly VersionReport[]): number {
  return versions.filter(
    ({ fault, object }) => fault !== undefined || (object !== undefined && object.faults.length > 0),
  ).length;
}

/** `RELEASE.2025-10-15T17-29-55Z` */
function releaseName(date: Date): string {
  return `RELEASE.${date
    .toISOString()
    .replace(/\.\d+Z$/, 'Z')
    .replaceAll(':', '-')}`;
}

/** Escapes control characters, which any S3 client can put into metadata, so that they do not reach the terminal. */
function harmless(text: string): string {
  return /\p{C}/u.test(text)
    ? JSON.stringify(text).replace(/\p{C}/gu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`)
    : text;
}

function bytesText(bytes: Uint8Array): string {
  const text = Buffer.from(bytes).toString('utf8');
  return /^[^\p{C}\uFFFD]*$/u.test(text) ? text : `hex:${Buffer.from(bytes).toString('hex')}`;
}
