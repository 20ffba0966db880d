/** The limits of a query. docs/reference/s3-select.md states them for users. */

const MIB = 1024 * 1024;

/** Nesting of parentheses, function calls and unary operators. Chains such as `a OR b OR c` count as one level. */
export const EXPRESSION_DEPTH_MAX = 500;

/** Amazon S3 has the same limit. */
export const CSV_RECORD_BYTES_MAX = MIB;

/**
 * This limit applies to one record, not to the whole document. The arrays and objects that enclose the records, such as
 * `items` in `FROM S3Object[*].items[*]`, are streamed.
 */
export const JSON_RECORD_BYTES_MAX = 128 * MIB;
/** The number of values in one JSON or Parquet record. Members that the query does not use are not counted. */
export const RECORD_VALUES_MAX = 2_000_000;
export const JSON_DEPTH_MAX = 1000;

/** The compressed size of the columns that the query uses, in one row group. */
export const PARQUET_ROW_GROUP_BYTES_MAX = 512 * MIB;
/** The uncompressed size of the pages that are decoded at one time: a dictionary and a data page for each column. */
export const PARQUET_PAGES_BYTES_MAX = 512 * MIB;
export const PARQUET_FOOTER_BYTES_MAX = 64 * MIB;

/** The length of one string value or one output row, in characters. */
export const TEXT_LENGTH_MAX = 16 * MIB;

/** A pattern of LIKE or TO_STRING, in characters. */
export const PATTERN_LENGTH_MAX = 256 * 1024;

/** The JavaScript heap of one query. */
export const HEAP_MB = 512;
/** The memory that the server reserves for a query when the query starts. */
export const THREAD_BYTES = 32 * MIB;
/** Queries that run at one time in one server process. */
export const RUNNING_MAX = 4;
/** Queries that wait for a thread. */
export const WAITING_MAX = 256;
/** If other queries are waiting for a thread, a query is cancelled when its client has read nothing for this long. */
export const STALL_MS_MAX = 30_000;

export const inMib = (bytes: number): string => `${bytes / MIB} MiB`;
