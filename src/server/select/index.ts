/**
 * select: S3 Select, SQL over the records of one object. It takes bytes and returns rows, and knows nothing of HTTP or
 * the store. Parsing and evaluation (`run-query.ts` and below) are loaded only in the query threads.
 */
export { SelectError } from './errors.js';
export type { Compression, CsvSyntax, Input, Output, ScanRange, SelectRequest, Source } from './request.js';
export { TurnOrder, type NodeTurn } from './node-turn.js';
export { select, shareQueryMemory, type SelectProgress } from './select.js';
