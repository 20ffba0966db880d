/** The small changes of a source file that a test should notice. */
import ts from 'typescript';

import type { Wrap } from './instrumented.js';

export interface Mutant {
  /** FILE:LINE:COLUMN */
  readonly place: string;
  readonly change: string;
  /** Makes the change while the probe with this number is active. */
  readonly wrap: (id: number) => Wrap;
}

const OPPOSITES = [
  ['===', '!=='],
  ['<', '<='],
  ['>', '>='],
  ['&&', '||'],
  ['true', 'false'],
  ['some', 'every'],
  ['min', 'max'],
] as const;
const SWAPS = new Map<string, string>(OPPOSITES.flatMap(([a, b]) => [[a, b] as const, [b, a] as const]));

/** Types have no effect, and the wording of errors, assertions and logs is not tested. */
function isExempt(node: ts.Node): boolean {
  if (ts.isTypeNode(node) || ts.isThrowStatement(node)) return true;
  return ts.isCallExpression(node) && /^assert$|\blog\.\w+$/.test(node.expression.getText());
}

export function mutantsOf(file: string, text: string): Mutant[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const mutants: Mutant[] = [];
  const add = (node: ts.Node, at: ts.Node, change: string, around: (probe: string) => [string, string]): void => {
    const { line, character } = source.getLineAndCharacterOfPosition(at.getStart());
    const wrap = (id: number): Wrap => {
      const [before, after] = around(`$probe(${id})`);
      return { file, start: node.getStart(), end: node.end, before, after };
    };
    mutants.push({ place: `${file}:${line + 1}:${character + 1}`, change: change.replace(/\s+/g, ' '), wrap });
  };
  const replace = (node: ts.Node, part: ts.Node, replacement = SWAPS.get(part.getText())): void => {
    if (replacement === undefined) return;
    const changed = text.slice(node.getStart(), part.getStart()) + replacement + text.slice(part.end, node.end);
    add(node, part, `${part.getText()} -> ${replacement}`, (probe) => [`(${probe} ? (${changed}) : `, ')']);
  };
  const visit = (node: ts.Node): void => {
    if (isExempt(node)) return;
    if (ts.isBinaryExpression(node)) replace(node, node.operatorToken);
    else if (ts.isIfStatement(node))
      add(node.expression, node, `if (${node.expression.getText()}) -> if (false)`, (probe) => ['(', `) && !${probe}`]);
    else if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression))
      replace(node, node.expression.name);
    else if (ts.isExpressionStatement(node) && !isExempt(node.expression))
      add(node, node, `${node.getText()} -> ;`, (probe) => [`{ if (!${probe}) `, ' }']);
    else if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
      replace(node, node, `!${node.getText()}`);
    else if (node.kind === ts.SyntaxKind.TrueKeyword || node.kind === ts.SyntaxKind.FalseKeyword) replace(node, node);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return mutants;
}
