/**
 * The x86-64 add-on of highwayhasher was linked against glibc 2.34, although its code runs on 2.28. It needs newer
 * versions only of these symbols, so the build writes a copy that does not ask for those versions.
 */

/** In libpthread before 2.34, which Node.js has loaded. */
const MOVED = /^pthread_(?:[gs]etspecific|key_create|key_delete)$/;
/** New in 2.33. Rust calls them only to print the backtrace of a panic, so they may stay unresolved. */
const OPTIONAL = /^f?stat64$/;
const MINOR_MAX = 28;

const SECTION = { symbols: 11, needs: 0x6ffffffe, versions: 0x6fffffff };
const SYMBOL_BYTES = 24;
const UNVERSIONED = 1;
const WEAK = 2;

interface Section {
  readonly type: number;
  readonly start: number;
  readonly size: number;
  readonly link: number;
}

function sectionsOf(elf: Buffer): Section[] {
  return Array.from({ length: elf.readUInt16LE(0x3c) }, (_, index) => {
    const at = Number(elf.readBigUInt64LE(0x28)) + index * elf.readUInt16LE(0x3a);
    const [start, size] = [Number(elf.readBigUInt64LE(at + 24)), Number(elf.readBigUInt64LE(at + 32))];
    return { type: elf.readUInt32LE(at + 4), start, size, link: elf.readUInt32LE(at + 40) };
  });
}

/** The offsets of the entries of a linked list, each of which has the distance to the next at its byte 12. */
function* entriesFrom(elf: Buffer, first: number): Generator<number> {
  for (let at = first, step = 1; step > 0; at += step = elf.readUInt32LE(at + 12)) yield at;
}

/** Returns the changed copy of a 64-bit little-endian ELF library. Throws if it needs any other new symbol. */
export function forOldGlibc(library: Buffer): Buffer {
  const elf = Buffer.from(library);
  const sections = sectionsOf(elf);
  const [symbols, needs, versions] = Object.values(SECTION).map((type) => sections.find((one) => one.type === type));
  const strings = symbols && sections[symbols.link]?.start;
  if (!symbols || !needs || !versions || !strings) throw new Error('The add-on has no versioned symbols.');
  const nameAt = (at: number): string => {
    const start = strings + elf.readUInt32LE(at);
    return elf.toString('latin1', start, elf.indexOf(0, start));
  };
  const isTooNew = (at: number): boolean => Number(/^GLIBC_2\.(\d+)/.exec(nameAt(at + 8))?.[1]) > MINOR_MAX;

  const dropped = new Set<number>();
  for (const file of entriesFrom(elf, needs.start)) {
    const entries = [...entriesFrom(elf, file + elf.readUInt32LE(file + 8))];
    const old = entries.find((at) => !isTooNew(at));
    for (const at of entries.filter(isTooNew)) {
      if (old === undefined) throw new Error(`The add-on needs ${nameAt(at + 8)} and no older version.`);
      dropped.add(elf.readUInt16LE(at + 6));
      // The entry gets the hash and the name of an old version.
      for (const field of [0, 8]) elf.copy(elf, at + field, old + field, old + field + 4);
    }
  }
  if (dropped.size === 0) throw new Error('The add-on no longer needs a new glibc; remove this rewrite.');
  for (let index = 0; index < symbols.size / SYMBOL_BYTES; index++) {
    const [symbol, version] = [symbols.start + index * SYMBOL_BYTES, versions.start + index * 2];
    if (!dropped.has(elf.readUInt16LE(version))) continue;
    const name = nameAt(symbol);
    if (OPTIONAL.test(name)) elf[symbol + 4] = (WEAK << 4) | (elf.readUInt8(symbol + 4) & 0xf);
    else if (!MOVED.test(name)) throw new Error(`The add-on needs ${name}, which glibc 2.${MINOR_MAX} lacks.`);
    elf.writeUInt16LE(UNVERSIONED, version);
  }
  return elf;
}
