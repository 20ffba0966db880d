/** The package's types in one file. The compiler's declarations import packages that an installation does not have. */
import { readFileSync } from 'node:fs';
import ts from 'typescript';

const DECLARATIONS = {
  'src/base/errors.ts': ['UsageError'],
  'src/base/log.ts': ['Log'],
  'src/server/start-server.ts': ['StartServerOptions', 'RunningServer', 'startServer'],
};

export function libraryTypes() {
  const statements = Object.entries(DECLARATIONS).flatMap(([fileName, names]) => {
    const { outputText } = ts.transpileDeclaration(readFileSync(fileName, 'utf8'), { fileName });
    return ts
      .createSourceFile(fileName, outputText, ts.ScriptTarget.Latest)
      .statements.filter(({ name }) => names.includes(name?.text))
      .map(({ pos, end }) => outputText.slice(pos, end).trim());
  });
  return `${statements.join('\n')}\n`;
}
