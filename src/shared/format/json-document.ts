/** Typed access to an untrusted JSON document. A member of the wrong type throws metadata-corrupt. */
import { isRecord } from '../base/index.js';
import { corrupt } from './corrupt.js';

const DECODER = new TextDecoder('utf-8', { fatal: true });

/** Throws metadata-corrupt. */
export function parseJson(bytes: Uint8Array, file: string): unknown {
  try {
    // Copied because decoders reject shared memory.
    return JSON.parse(DECODER.decode(new Uint8Array(bytes)));
  } catch {
    throw corrupt(bytes.length === 0 ? `${file} is empty` : `${file} is not JSON`);
  }
}

export class JsonDocument {
  /** `where` names the file and member in error messages. */
  private constructor(
    private readonly members: Readonly<Record<string, unknown>>,
    private readonly where: string,
  ) {}

  static parse(bytes: Uint8Array, file: string): JsonDocument {
    return JsonDocument.#of(parseJson(bytes, file), file);
  }

  static #of(value: unknown, where: string): JsonDocument {
    if (!isRecord(value)) throw corrupt(`${where} is not a JSON object`);
    return new JsonDocument(value, where);
  }

  has(name: string): boolean {
    const value = this.#member(name);
    return value !== undefined && value !== null;
  }

  object(name: string): JsonDocument {
    return JsonDocument.#of(this.#member(name), `${this.where} ${name}`);
  }

  /** Objects of an array; none where the member is missing or null. */
  objects(name: string): JsonDocument[] {
    return this.#array(name).map((value, i) => JsonDocument.#of(value, `${this.where} ${name}[${i}]`));
  }

  text(name: string): string {
    const value = this.#member(name);
    if (typeof value !== 'string') throw this.#wrong(name, 'a string');
    return value;
  }

  /** A string; empty if the member is missing. */
  optionalText(name: string): string {
    return this.has(name) ? this.text(name) : '';
  }

  isTrue(name: string): boolean {
    return this.#member(name) === true;
  }

  /** A whole number of at least 0. */
  size(name: string): number {
    const value = this.#member(name);
    if (!isSize(value)) throw this.#wrong(name, 'a size');
    return value;
  }

  /** A whole number, -1 where the member is missing. */
  optionalInteger(name: string): number {
    if (!this.has(name)) return -1;
    const value = this.#member(name);
    if (!Number.isSafeInteger(value)) throw this.#wrong(name, 'a whole number');
    return value as number;
  }

  sizes(name: string): number[] {
    return this.#array(name).map((value) => {
      if (!isSize(value)) throw this.#wrong(name, 'an array of sizes');
      return value;
    });
  }

  /** The members of an object with string values; empty if it is missing or null. */
  texts(name: string): Map<string, string> {
    if (!this.has(name)) return new Map();
    const { members } = this.object(name);
    return new Map(
      Object.entries(members).map(([key, value]) => {
        if (typeof value !== 'string') throw this.#wrong(name, 'an object with string values');
        return [key, value];
      }),
    );
  }

  #array(name: string): readonly unknown[] {
    const value = this.#member(name);
    if (value === undefined || value === null) return [];
    if (!Array.isArray(value)) throw this.#wrong(name, 'an array');
    return value;
  }

  #member(name: string): unknown {
    return Object.hasOwn(this.members, name) ? this.members[name] : undefined;
  }

  #wrong(name: string, wanted: string): Error {
    return corrupt(`${this.where} has a field ${name} that is not ${wanted}`);
  }
}

function isSize(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
