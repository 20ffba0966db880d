/**
 * Changes to source text. Each throws if the text is not as it expects. One that only makes code faster must gain 3% on
 * Node.js 24; docs/internals/build.md has the figures.
 */
import { basename } from 'node:path';

/** Replaces every occurrence, of which there must be one. */
export function replaceExactly(text: string, old: string, replacement: string): string {
  if (!text.includes(old)) throw new Error(`Cannot rewrite \`${old}\`, because the code no longer contains it.`);
  return text.replaceAll(old, () => replacement);
}

function without(leftover: RegExp, text: string, advice: string): string {
  const found = leftover.exec(text);
  if (found !== null) throw new Error(`Cannot rewrite \`${found[0]}\`: ${advice}.`);
  return text;
}

/** Importing a built-in module reads all its exports, and some of those getters load much of Node.js. */
export function requireBuiltins(text: string): string {
  const imports = /^import (\{[^}]*\}|(?:\* as )?\w+) from '(node:[^']+)';/gm;
  const result = text.replace(imports, (_, names: string, module: string) => {
    const values = names.replace(/^\* as /, '').replace(/\btype \w+(?: as \w+)?,?/g, '');
    return `const ${values.replaceAll(' as ', ': ')} = require('${module}');`;
  });
  return without(/^import (?!type )[^;]*['"]node:.*/m, result, 'import either names or the whole module');
}

/** A module that loads a package on first use does so with `createRequire`, which a bundler does not follow. */
export function revealRequires(text: string): string {
  const result = text
    .replace("import { createRequire } from 'node:module';", '')
    .replaceAll('createRequire(import.meta.url)(', 'require(');
  return without(/\bcreateRequire\(.*/, result, "write createRequire(import.meta.url)('NAME')");
}

/**
 * Makes paths relative to a module resolve as they do for `compiled`, its file in dist/src.
 * @param onPackageFile receives each file of a package that must be copied to dist/bundles
 */
export function locateFiles(text: string, compiled: string, onPackageFile: (file: string) => void): string {
  const result = text
    .replaceAll('import.meta.url', `$fileUrl("${compiled}")`)
    .replace(/import\.meta\.resolve\('([^']+)'\)/g, (_, file: string) => {
      onPackageFile(`node_modules/${file}`);
      return `$fileUrl("dist/bundles/${basename(file)}")`;
    });
  return without(/\bimport\.meta\b.*/, result, "use import.meta.url or import.meta.resolve('FILE')");
}

/** Makes the modules of oclif load each other on first use: it loads all at startup, but a command uses few. */
export function requireLazily(text: string): string {
  const imports = /^(?:const|var) (\w+_\d+) = ((?:__importDefault\()?require\("[^"]+"\)\)?);$/gm;
  const found = [...text.matchAll(imports)];
  const rest = without(
    /^(?:const|var) \w+_\d+ = (?!__importStar).*\brequire\(.*/m,
    text.replace(imports, ''),
    'oclif has changed',
  );
  if (found.length === 0) return text;
  const loaders = found.map(([, name, call]) => `let $${name}; const ${name} = () => ($${name} ??= ${call});`);
  const uses = new RegExp(`\\b(?:${found.map(([, name]) => name).join('|')})\\b`, 'g');
  return `${loaders.join('\n')}\n${rest.replace(uses, '($&())')}`;
}

/** For `export *`, esbuild does not wait for a lazily evaluated module that has a top-level await. */
export function awaitAsyncModules(text: string): string {
  const names = new Set([...text.matchAll(/\b(init_\w+)=\s*__esm\(\s*\{\s*async\b/g)].map(([, name]) => name));
  return text.replace(/([{;]\s*)(init_\w+)\(\s*\)(?=\s*[;}])/g, (call, before: string, name: string) =>
    names.has(name) ? `${before}await ${name}()` : call,
  );
}

/** A script with a code cache cannot use `import()`. @param count the calls that esbuild left in the text */
export function redirectImports(text: string, count: number): string {
  const pieces = text.split(/(?<![\w$.])import\((?=\s*["'])/);
  if (pieces.length - 1 !== count)
    throw new Error(`Cannot rewrite import(): found ${pieces.length - 1} of ${count} calls.`);
  return pieces.join('$import(');
}

/** esbuild does not escape regular expressions, and one such character makes V8 store the script at two bytes each. */
export function escapeNonAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
