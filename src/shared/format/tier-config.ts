/**
 * `.minio.sys/config/tier-config.bin`: u16 LE 1, u16 LE 1 or 2, then a msgpack map whose member `Tiers` has each tier
 * by name. A tier is a map with a numeric `Type` and the members `S3`, `Azure`, `GCS` and `MinIO`. The member that
 * matches the type has the tier's settings, and the other three are nil.
 */
import { corrupt } from './corrupt.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';

const HEAD = Uint8Array.of(1, 0, 2, 0);
/** The file stores a tier's type as its index in this list. */
const TYPES = ['', 'S3', 'Azure', 'GCS', 'MinIO'] as const;
const COMMON_MEMBERS = ['Endpoint', 'AccessKey', 'SecretKey', 'Bucket', 'Prefix', 'Region'] as const;
const REMOTE_MEMBERS = [...COMMON_MEMBERS, 'StorageClass'] as const;

/** A setting that is not set is empty. */
export type TierRemote = Readonly<Record<(typeof REMOTE_MEMBERS)[number], string>>;

/** A remote server that holds the data of transitioned objects. */
export interface Tier {
  /** Empty for an unknown type. */
  readonly type: (typeof TYPES)[number];
  readonly remote: TierRemote;
  /** The tier's stored bytes, which are written back unchanged to keep the settings that `remote` does not have. */
  readonly encoded?: Uint8Array;
}

/** Returns the tiers by name. Throws metadata-corrupt. */
export function parseTierConfig(bytes: Uint8Array): ReadonlyMap<string, Tier> {
  const [format, formatHigh, version, versionHigh] = bytes;
  if (format !== 1 || formatHigh !== 0 || (version !== 1 && version !== 2) || versionHigh !== 0)
    throw corrupt('tier-config.bin does not begin with format 1, version 1 or 2');
  const tiers = new Map<string, Tier>();
  const reader = new MsgpackReader(bytes, HEAD.length);
  eachMember(reader, (member) => {
    if (member !== 'Tiers') return false;
    eachMember(reader, (name) => {
      const start = reader.offset;
      tiers.set(name, { ...readTier(reader), encoded: bytes.subarray(start, reader.offset) });
      return true;
    });
    return true;
  });
  return tiers;
}

export function encodeTierConfig(tiers: ReadonlyMap<string, Tier>): Uint8Array {
  const writer = new MsgpackWriter();
  writer.raw(HEAD);
  writer.mapLength(1);
  writer.member('Tiers').mapLength(tiers.size);
  for (const [name, tier] of tiers) {
    writer.text(name);
    if (tier.encoded === undefined) writeTier(writer, name, tier);
    else writer.raw(tier.encoded);
  }
  return writer.toBytes();
}

function writeTier(writer: MsgpackWriter, name: string, { type, remote }: Tier): void {
  const sections = TYPES.slice(1);
  writer.mapLength(3 + sections.length);
  for (const text of ['Version', 'v1', 'Name', name, 'Type']) writer.text(text);
  writer.int(TYPES.indexOf(type));
  for (const section of sections) {
    writer.text(section);
    if (section !== type) {
      writer.nil();
      continue;
    }
    writer.textMap((type === 'S3' ? REMOTE_MEMBERS : COMMON_MEMBERS).map((member) => [member, remote[member]]));
  }
}

function readTier(reader: MsgpackReader): Tier {
  let type: Tier['type'] = '';
  const remotes = new Map<string, TierRemote>();
  eachMember(reader, (member) => {
    const isRemote = member !== '' && (TYPES as readonly string[]).includes(member);
    if (member === 'Type') type = TYPES[reader.int()] ?? '';
    else if (isRemote && !reader.takeNil()) remotes.set(member, readRemote(reader));
    else return isRemote;
    return true;
  });
  return { type, remote: remotes.get(type) ?? NOWHERE };
}

const NOWHERE: TierRemote = {
  Endpoint: '',
  AccessKey: '',
  SecretKey: '',
  Bucket: '',
  Prefix: '',
  Region: '',
  StorageClass: '',
};

function readRemote(reader: MsgpackReader): TierRemote {
  const remote = { ...NOWHERE };
  eachMember(reader, (name) => {
    const member = REMOTE_MEMBERS.find((known) => known === name);
    if (member === undefined) return false;
    remote[member] = reader.text();
    return true;
  });
  return remote;
}
