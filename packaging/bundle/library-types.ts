/** The package's types in one file. The compiler's declarations import packages that an installation does not have. */
import { readFileSync } from 'node:fs';
import ts from 'typescript';

const DECLARATIONS = {
  'src/shared/base/errors.ts': ['UsageError'],
  'src/shared/base/log.ts': ['Log'],
  'src/server/main/start-server.ts': ['StartServerOptions', 'RunningServer', 'startServer'],
};

export function libraryTypes(): string {
  const statements = Object.entries(DECLARATIONS).flatMap(([fileName, names]) => {
    const { outputText } = ts.transpileDeclaration(readFileSync(fileName, 'utf8'), { fileName });
    const { statements } = ts.createSourceFile(fileName, outputText, ts.ScriptTarget.Latest);
    return names.map((name) => {
      const found = statements.find((statement) => (statement as ts.DeclarationStatement).name?.text === name);
      if (found === undefined) throw new Error(`${fileName} no longer declares ${name}.`);
      return outputText.slice(found.pos, found.end).trim();
    });
  });
  return `${statements.join('\n')}\n`;
}
