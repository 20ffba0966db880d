/** Seeded mutations of valid input, for fuzz tests. */

/** A seeded random number generator (the mulberry32 algorithm). */
export function generator(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}

export function mutate(original: Buffer, random: () => number, tokens: readonly string[]): Buffer {
  let bytes = original;
  for (let count = 1 + Math.floor(random() * 3); count > 0; count--) {
    const at = Math.floor(random() * (bytes.length + 1));
    const kind = Math.floor(random() * 5);
    if (kind === 0) {
      bytes = Buffer.from(bytes);
      if (at < bytes.length) bytes[at] = Math.floor(random() * 256);
    } else if (kind === 1)
      bytes = Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + Math.floor(random() * 20))]);
    else if (kind === 2)
      bytes = Buffer.concat([
        bytes.subarray(0, at),
        Buffer.from(tokens[Math.floor(random() * tokens.length)] ?? ''),
        bytes.subarray(at),
      ]);
    else if (kind === 3)
      bytes = Buffer.concat([
        bytes.subarray(0, at),
        bytes.subarray(Math.floor(random() * bytes.length), Math.floor(random() * bytes.length)),
        bytes.subarray(at),
      ]);
    else bytes = bytes.subarray(0, at);
  }
  return bytes;
}

const ODD_VALUES = [
  ...['', 'null', 'true', '0', '-1', '1.5', '1e999', '9'.repeat(30), '[]', '{}', '[null]', '""', '"*"', '"\\ud800"'],
  ...['"constructor"', '"__proto__"', 'constructor', '{"toString":1}', '<a/>', '0001-01-01T00:00:00Z', '2030-99-99'],
  `${'['.repeat(6000)}${']'.repeat(6000)}`,
  `${'<a>'.repeat(3000)}${'</a>'.repeat(3000)}`,
];

/** Mostly replaces one value of a JSON, XML or `key=value` text and keeps the syntax, to get past the parser. */
export function mutateText(original: string, random: () => number): Buffer {
  if (random() < 0.3) return mutate(Buffer.from(original), random, ODD_VALUES);
  const values = [...original.matchAll(/"[^"]*"|\[[^[\]]*\]|\{[^{}]*\}|(?<=>)[^<]+|(?<==)\S+|\b\d+\b|\btrue\b/g)];
  const strings = [...original.matchAll(/"[^"]*"/g)];
  const choices = [...values, ...strings];
  const { index = 0, 0: value = '' } = choices[Math.floor(random() * choices.length)] ?? {};
  const odd = ODD_VALUES[Math.floor(random() * ODD_VALUES.length)] ?? '';
  return Buffer.from(original.slice(0, index) + odd + original.slice(index + value.length));
}
