/** The content type with which a file is uploaded. */

const SAMPLE_SIZE = 1024 * 1024;

/**
 * Adds `charset=utf-8` to the type of a text file whose first bytes are valid UTF-8. Without a charset, browsers would
 * display the object in a legacy encoding.
 */
export async function contentTypeOf(file: File): Promise<string> {
  if (file.type === '') return 'application/octet-stream';
  return file.type.startsWith('text/') && (await startsAsUtf8(file)) ? `${file.type}; charset=utf-8` : file.type;
}

async function startsAsUtf8(file: File): Promise<boolean> {
  try {
    const sample = await file.slice(0, SAMPLE_SIZE).arrayBuffer();
    // The sample can end in the middle of a multi-byte character. `stream` makes the decoder accept that.
    new TextDecoder('utf-8', { fatal: true }).decode(sample, { stream: file.size > SAMPLE_SIZE });
    return true;
  } catch {
    // If the file is unreadable, the upload itself reports that.
    return false;
  }
}
