/**
 * xml: a strict XML parser and a serializer. It does no I/O and knows no particular document. Invalid input causes a
 * StorageError of code document-malformed.
 */
export * from './reader.js';
export * from './schema.js';
export * from './writer.js';
