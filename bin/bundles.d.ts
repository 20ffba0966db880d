/** Types of bundles.js, for the build. */
declare const bundles: {
  readonly CACHE_SUFFIX: string;
  readonly CACHED: readonly string[];
  readonly COMMANDS: Readonly<Record<string, readonly string[]>>;
  readonly NATIVE: readonly string[];
  createCache(name: string): Buffer;
  load(name: string): unknown;
  packageBundle(specifier: string): string;
  writeCaches(): void;
};
export = bundles;
