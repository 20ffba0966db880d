/**
 * Request targets with unencoded bytes above ASCII, which MinIO accepts and Node's parser rejects. The request is parsed
 * again with those bytes percent-encoded, which names the same object and has the same Signature Version 4.
 */

export interface ParseError extends NodeJS.ErrnoException {
  /** The bytes that the parser was given last. */
  readonly rawPacket?: Buffer;
}

const REQUEST_LINE = /^[A-Z]+ [!-~\u0080-\u00ff]+ HTTP\/1\.[01]\r\n/;

/** The packet with an encoded target; undefined unless it starts with a request line that needs encoding. */
export function withEncodedTarget({ code, rawPacket }: ParseError): Buffer | undefined {
  if (code !== 'HPE_INVALID_URL' || rawPacket === undefined) return undefined;
  const [line = ''] = REQUEST_LINE.exec(rawPacket.toString('latin1')) ?? [];
  const encoded = line.replace(/[\u0080-\u00ff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  return encoded === line ? undefined : Buffer.concat([Buffer.from(encoded), rawPacket.subarray(line.length)]);
}
