/**
 * xml: S3's documents, read strictly and written as text. It does no I/O and knows no document in particular. Who reads one gets a
 * StorageError with the code document-malformed where it is not what it should be.
 */
export * from './reader.js';
export * from './schema.js';
export * from './writer.js';
