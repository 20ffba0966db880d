/** Receives the size of each chunk that is read from the source drives, for the progress display. */
export type OnBytes = (count: number) => void;

export async function* counted(chunks: AsyncIterable<Uint8Array>, onBytes?: OnBytes): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    onBytes?.(chunk.length);
    yield chunk;
  }
}
