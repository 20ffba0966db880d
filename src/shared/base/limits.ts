/** The limits that more than one module must agree on, each with its reason. */

/** S3: an object key is at most 1,024 bytes of UTF-8. */
export const KEY_BYTES_MAX = 1024;
/** File systems: one path component is at most 255 bytes. */
export const NAME_BYTES_MAX = 255;
/** S3: part numbers run from 1 to 10,000. */
export const PART_NUMBER_MAX = 10_000;
/** S3: every part but the last is at least 5 MiB. */
export const PART_SIZE_MIN = 5 * 1024 * 1024;
/** Amazon S3 takes at most 5 GiB in one PUT or part, so clients split there. mts and MinIO accept larger ones. */
export const PUT_SIZE_MAX = 5 * 1024 * 1024 * 1024;
/** S3: an object is at most 5 TiB. */
export const OBJECT_SIZE_MAX = 5 * 1024 * 1024 * 1024 * 1024;
/** S3: one listing or bulk delete carries at most 1,000 keys. */
export const LIST_KEYS_MAX = 1000;
/** MinIO's erasure sets hold 2 to 16 drives (one in single-drive mode). */
export const SET_DRIVES_MAX = 16;
/** The erasure block size that mts uses, and that MinIO has used since 2021. */
export const BLOCK_SIZE_BYTES = 1024 * 1024;

/**
 * Messages to another node or to a drive's thread are normally batched until the end of the event loop's turn. A
 * message that carries or requests at least this many bytes is sent without that wait: the rest of the turn may take
 * milliseconds of socket writes, during which the receiver would be idle.
 */
export const BULK_BYTES_MIN = 64 * 1024;
