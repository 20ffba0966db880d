/** A template for shell commands that quotes its values, which come from servers and users. */
export function shell(texts: TemplateStringsArray, ...values: readonly string[]): string {
  const quote = (value: string): string =>
    /^[\w@%+=:,./-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`;
  return String.raw({ raw: texts }, ...values.map(quote));
}
