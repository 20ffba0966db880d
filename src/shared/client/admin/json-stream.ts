/** Parses the whitespace-separated JSON objects that admin calls stream. */
import type { Readable } from 'node:stream';

/** Far larger than any valid object, including a request trace with bodies. */
const OBJECT_CHARACTERS_MAX = 16 * 1024 * 1024;

/** Yields each object once it is complete. Throws SyntaxError on invalid input. */
export async function* jsonObjects(body: Readable): AsyncGenerator<unknown, void> {
  const cutter = new ObjectCutter();
  const decoder = new TextDecoder();
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    for (const text of cutter.feed(decoder.decode(chunk, { stream: true }))) yield JSON.parse(text);
  }
}

/** Finds where each object ends by counting the braces and brackets outside of strings. */
class ObjectCutter {
  #text = '';
  #at = 0;
  #start = -1;
  #depth = 0;
  #isInString = false;

  feed(more: string): string[] {
    const objects: string[] = [];
    this.#text += more;
    while (this.#at < this.#text.length) {
      if (this.#isInString) {
        // Most of a trace is strings, so skip each in one step.
        const end = closingQuote(this.#text, this.#at);
        this.#isInString = end < 0;
        this.#at = end < 0 ? this.#text.length : end + 1;
        continue;
      }
      const character = this.#text[this.#at++];
      if (character === '"') this.#isInString = true;
      else if (character === '{' || character === '[') {
        if (this.#depth === 0) this.#start = this.#at - 1;
        this.#depth++;
      } else if (character === '}' || character === ']') {
        this.#depth--;
        if (this.#depth !== 0) continue;
        objects.push(this.#text.slice(this.#start, this.#at));
        this.#start = -1;
      }
    }
    this.#text = this.#start < 0 ? '' : this.#text.slice(this.#start);
    this.#at = this.#text.length;
    if (this.#start >= 0) this.#start = 0;
    if (this.#text.length > OBJECT_CHARACTERS_MAX)
      throw new SyntaxError('a JSON object in the stream exceeds the size limit');
    return objects;
  }
}

/** Index of the quote that ends the string containing `from`; -1 if it has not arrived yet. */
function closingQuote(text: string, from: number): number {
  for (let at = text.indexOf('"', from); at >= 0; at = text.indexOf('"', at + 1)) {
    let escapes = 0;
    while (text[at - 1 - escapes] === '\\') escapes++;
    if (escapes % 2 === 0) return at;
  }
  return -1;
}
