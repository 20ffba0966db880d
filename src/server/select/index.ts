/**
 * S3 Select: runs SQL over the records of one object. This module takes bytes and returns rows, and knows nothing of
 * HTTP or of how objects are stored. Queries run in worker threads, and only those threads load the code that parses
 * and evaluates SQL (`run-query.ts` and its imports).
 */
export { SelectError } from './errors.js';
export type { Compression, CsvSyntax, Input, Output, ScanRange, SelectRequest, Source } from './request.js';
export { TurnOrder, type NodeTurn } from './node-turn.js';
export { select, shareQueryMemory, type SelectProgress } from './select.js';
