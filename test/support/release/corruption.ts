/** Returns code that makes a server flip one bit in the body of each large request whose method and URL match. */
export const corruptRequests = (pattern: RegExp): string => `{
  const { prototype } = process.getBuiltinModule('node:http').IncomingMessage;
  const { push } = prototype;
  prototype.push = function (chunk) {
    if (chunk && ${String(pattern)}.test(this.method + ' ' + this.url)) {
      const offset = this.bytesToFault ?? 1000000;
      if (offset >= 0 && offset < chunk.length) chunk[offset] ^= 1;
      this.bytesToFault = offset - chunk.length;
    }
    return push.call(this, chunk);
  };
}`;
