/**
 * Converts a parsed document to plain values. The library's own conversion and its check for duplicate keys take
 * quadratic time, and it expands merge keys without counting them.
 */
import { isAlias, isMap, isNode, isScalar, isSeq, visit, type Document, type YAMLMap } from 'yaml';
import { isRecord } from '../base/index.js';
import { SchemaError } from '../encoding/index.js';
import { DEPTH_MAX, type YamlLimits } from './limits.js';

/** Throws SchemaError. */
export function plainValue(document: Document, limits: YamlLimits, lineAt: (offset?: number) => number): unknown {
  const targets = aliasTargets(document);
  let [aliases, nodes] = [0, 0];
  const refusal = (node: unknown, problem: string, ...path: readonly string[]): SchemaError =>
    new SchemaError(problem, path, lineAt(isNode(node) ? node.range?.[0] : 0));

  function convert(node: unknown, depth: number): unknown {
    if (++nodes > 2 * limits.tokens)
      throw refusal(node, `invalid YAML: an excessive alias; the limit is ${2 * limits.tokens} values in all`);
    if (depth > DEPTH_MAX)
      throw refusal(node, `invalid YAML: too deep nesting through an alias; the limit is ${DEPTH_MAX} levels`);
    if (isMap(node)) return membersOf(node, depth);
    if (isSeq(node)) return node.items.map((item) => convert(item, depth + 1));
    if (!isAlias(node)) return isScalar(node) ? node.value : null;
    if (++aliases > limits.aliases)
      throw refusal(node, `at most ${limits.aliases} aliases are supported, including those in aliased values`);
    const target = targets.get(node);
    if (target === undefined) throw refusal(node, 'invalid YAML: an undefined alias; quote text that starts with *');
    return convert(target, depth);
  }

  function membersOf({ items }: YAMLMap, depth: number): object {
    const [own, merged] = [new Map<string, unknown>(), new Map<string, unknown>()];
    for (const { key, value } of items) {
      if (!isScalar(key)) throw refusal(key, 'a field name must be text');
      const [name = '', converted] = [key.source, convert(value, depth + 1)];
      if (own.has(name)) throw refusal(key, 'duplicate field', name);
      if (name !== '<<' || key.type !== 'PLAIN') own.set(name, converted);
      else
        for (const source of [converted].flat()) {
          if (!isRecord(source)) throw refusal(key, 'only objects can be merged with <<');
          for (const member of Object.entries(source)) if (!merged.has(member[0])) merged.set(...member);
        }
    }
    return Object.fromEntries([...merged, ...own]);
  }

  return convert(document.contents, 0);
}

/** An alias refers to the last node before it with that anchor. */
function aliasTargets(document: Document): Map<unknown, unknown> {
  const [anchors, targets] = [new Map<string, unknown>(), new Map<unknown, unknown>()];
  visit(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source));
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
  });
  return targets;
}
