/** Changes to source text that make bundled code faster or independent of the location of its file. */
import ts from 'typescript';

/**
 * Importing a built-in module reads all its exports, and some of those getters load much of Node. With `require`, a
 * small command starts in three quarters of the time (Node 24).
 */
export function requireBuiltins(text) {
  return text.replace(/^import (?!type )([^;]+?) from '(node:[^']+)';$/gm, (_, names, module) => {
    const values = names.replace(/^\* as /, '').replace(/\btype \w+(?: as \w+)?,?/g, '');
    return `const ${values.replaceAll(' as ', ': ')} = require('${module}');`;
  });
}

/** A module that loads a package on first use does so with `createRequire`, which a bundler does not follow. */
export function revealRequires(text) {
  if (!text.includes('createRequire(import.meta.url)')) return text;
  return text
    .replace("import { createRequire } from 'node:module';", '')
    .replaceAll('createRequire(import.meta.url)', 'require')
    .replace(/(?<![.\w])load\('/g, "require('");
}

/**
 * In Node.js 20, an object literal that begins with a spread and adds properties gets a new hidden class each time. That
 * takes ten times as long, fills the old generation and deoptimizes the code that reads the object. A leading spread of
 * `undefined` has the same result and avoids it.
 */
export function shareHiddenClasses(text, path) {
  if (!/\{\s*\.\.\./.test(text)) return text;
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest);
  const starts = [];
  const visit = (node) => {
    if (ts.isObjectLiteralExpression(node) && node.properties.length > 1 && ts.isSpreadAssignment(node.properties[0]))
      starts.push(node.properties.pos);
    ts.forEachChild(node, visit);
  };
  visit(file);
  return [0, ...starts].map((start, index) => text.slice(start, starts[index])).join('...undefined,');
}

/** Makes the modules of oclif load each other on first use: it loads all at startup, but a command uses few. */
export function requireLazily(text) {
  const imports = /^const (\w+_\d+) = ((?:__importDefault\()?require\("[^"]+"\)\)?);$/gm;
  const names = [...text.matchAll(imports)].map(([, name]) => name);
  if (names.length === 0) return text;
  const rest = text.replace(imports, '').replace(new RegExp(`\\b(?:${names.join('|')})\\b`, 'g'), '($&())');
  const lazy = text.replace(imports, 'let $$$1; const $1 = () => ($$$1 ??= $2);').match(/^let \$.*$/gm);
  return `${lazy.join('\n')}\n${rest}`;
}

/** For `export *`, esbuild does not wait for a lazily evaluated module that has a top-level await. */
export function awaitAsyncModules(text) {
  const names = new Set([...text.matchAll(/\b(init_\w+)=\s*__esm\(\s*\{\s*async\b/g)].map(([, name]) => name));
  return text.replace(/([{;]\s*)(init_\w+)\(\s*\)(?=\s*[;}])/g, (call, before, name) =>
    names.has(name) ? `${before}await ${name}()` : call,
  );
}

/** esbuild does not escape regular expressions, and one such character makes V8 store the script at two bytes each. */
export function escapeNonAscii(text) {
  return text.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
