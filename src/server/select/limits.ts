/** The limits of a query. docs/reference/s3-select.md states them for users. */

const MIB = 1024 * 1024;

/** Nesting of parentheses, function calls and unary operators. Chains such as `a OR b OR c` count as one level. */
export const EXPRESSION_DEPTH_MAX = 500;

/** The same as Amazon S3. */
export const CSV_RECORD_BYTES_MAX = MIB;

/** Arrays and objects on the FROM path are streamed, so this applies to a record and not to the whole document. */
export const JSON_RECORD_BYTES_MAX = 128 * MIB;
/** The values of one record that the query uses; skipped members do not count. */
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
/** The memory that a query is charged for when it starts. */
export const THREAD_BYTES = 32 * MIB;
/** Queries that run at one time in one server process. */
export const RUNNING_MAX = 4;
/** Queries that wait for a thread. */
export const WAITING_MAX = 256;
/** While other queries wait, a client that reads nothing for this long loses its thread. */
export const STALL_MS_MAX = 30_000;

export const inMib = (bytes: number): string => `${bytes / MIB} MiB`;
