/** The package has no types of its own. */
declare module 'siphash' {
  const siphash: {
    /** `key` has four 32-bit words. Returns the high and low halves of the hash. */
    hash(key: readonly number[], data: Uint8Array): { readonly h: number; readonly l: number };
  };
  export default siphash;
}
