/** The small changes of a source file that a test should notice. */
import ts from 'typescript';

export interface Mutant {
  readonly file: string;
  readonly line: number;
  readonly start: number;
  readonly end: number;
  readonly replacement: string;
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
  const add = (node: ts.Node, replacement = SWAPS.get(node.getText())): void => {
    const start = node.getStart();
    const line = source.getLineAndCharacterOfPosition(start).line + 1;
    if (replacement !== undefined) mutants.push({ file, line, start, end: node.end, replacement });
  };
  const visit = (node: ts.Node): void => {
    if (isExempt(node)) return;
    if (ts.isBinaryExpression(node)) add(node.operatorToken);
    else if (ts.isIfStatement(node)) add(node.expression, 'false');
    else if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) add(node.expression.name);
    else if (ts.isExpressionStatement(node) && !isExempt(node.expression)) add(node, ';');
    else if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
      add(node, `!${node.getText()}`);
    else if (node.kind === ts.SyntaxKind.TrueKeyword || node.kind === ts.SyntaxKind.FalseKeyword) add(node);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return mutants;
}
