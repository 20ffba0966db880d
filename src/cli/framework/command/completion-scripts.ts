/**
 * Shell completion scripts. They run `mts autocomplete words` with the line up to the cursor. The first line of its
 * output is `places` (paths, which need quoting) or `words`, and each further line is a candidate.
 */
import { join } from 'node:path';
import { UsageError } from '../../../shared/base/index.js';

export const SHELLS = ['bash', 'zsh', 'powershell'] as const;
export type Shell = (typeof SHELLS)[number];

export const completionScripts: Readonly<Record<Shell, string>> = {
  // For `places`, `-o filenames` makes Bash quote the candidates as it does file names. It inserts other words
  // unchanged.
  bash: `_mts() {
  local kind= line
  COMPREPLY=()
  while IFS= read -r line; do
    if [ -z "$kind" ]; then kind=$line; else COMPREPLY+=("$line"); fi
  done < <("\${COMP_WORDS[0]}" autocomplete words bash -- "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
  [ "$kind" != places ] || compopt -o filenames 2>/dev/null
  [[ \${#COMPREPLY[@]} -ne 1 || \${COMPREPLY[0]} != */ ]] || compopt -o nospace 2>/dev/null
}
complete -o default -F _mts mts
`,
  zsh: `autoload -Uz compinit && (( $+functions[compdef] )) || compinit
_mts() {
  local -a found folders others
  found=("\${(@f)$("\${words[1]}" autocomplete words zsh -- "$LBUFFER" 2>/dev/null)}")
  shift found
  folders=(\${(M)found:#*/}) others=(\${found:#*/})
  (( $#found )) || { _files; return }
  compadd -S '' -a folders
  compadd -a others
}
compdef _mts mts
`,
  // The line and the candidates are URL-encoded, because Windows PowerShell garbles quotes in the arguments of a
  // program, and decodes its output with the OEM code page.
  powershell: `Register-ArgumentCompleter -Native -CommandName mts, mts.exe -ScriptBlock {
  param($word, $line, $point)
  $length = $point - $line.Extent.StartOffset
  $typed = [Uri]::EscapeDataString($line.Extent.Text.PadRight($length).Substring(0, $length))
  & $line.GetCommandName() autocomplete words powershell --url-encoded $typed 2>$null | Select-Object -Skip 1 | ForEach-Object {
    $name = [Uri]::UnescapeDataString($_)
    $quoted = "'" + [Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($name) + "'"
    $text = if ($name -match '[^\\w./:~-]') { $quoted } else { $name }
    [Management.Automation.CompletionResult]::new($text, $name, 'ParameterValue', $name)
  }
}
`,
};

/** The file that holds the script. Its path must not change, because users' shell profiles load it. */
export const completionFile = (cacheDir: string, shell: Shell): string =>
  shell === 'powershell'
    ? join(cacheDir, 'autocomplete', 'functions', 'powershell', 'mts.ps1')
    : join(cacheDir, 'autocomplete', `${shell}_setup`);

/**
 * The shell that the user named (`given`), or else the current shell.
 *
 * @param own the path of the current shell. Windows reports cmd.exe even in PowerShell, so cmd.exe counts as
 * PowerShell.
 */
export function shellOf(given: string | undefined, own: string): Shell {
  const name = given ?? own.replace(/^.*[\\/]|\.exe$/g, '').replace(/^cmd$/, 'powershell');
  const shell = SHELLS.find((known) => known === (name === 'pwsh' ? 'powershell' : name));
  if (shell === undefined)
    throw new UsageError(
      `Completion is not supported for the shell \`${name}\`.`,
      `Supported shells: ${SHELLS.join(', ')}.`,
    );
  return shell;
}
