/** inbound: reads sockets and HTTP bodies into reused memory, for servers and clients alike. */
export { descriptorOf, keepingOpen, transferNow } from './descriptor.js';
export { discardBody, MessageReader } from './message-reader.js';
export { ReadBuffer } from './read-buffers.js';
export { readInto } from './read-into.js';
