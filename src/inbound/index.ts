/** inbound: reads HTTP bodies, for servers and clients alike. */
export { discardBody, MessageReader } from './message-reader.js';
