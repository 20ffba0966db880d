/** Parses the configuration lines that a server returns. */

export interface ShownTarget {
  readonly subSystem: string;
  readonly target?: string;
  readonly kv: readonly ShownValue[];
}

export interface PastChange {
  readonly restoreId: string;
  /** RFC 3339. */
  readonly createTime: string;
  readonly data: string;
}

interface ShownValue {
  readonly key: string;
  readonly value: string;
  /** The environment variable that overrides the value. */
  readonly envOverride?: { readonly name: string; readonly value: string };
}

/** Environment variables appear in comments before their target's line. Other comments are ignored. */
export function readShown(text: string): ShownTarget[] {
  const targets: ShownTarget[] = [];
  let variables: { readonly name: string; readonly value: string }[] = [];
  for (const line of text.split('\n')) {
    const [, name, value = ''] = /^# (MINIO_\w[^=]*)=(.*)$/.exec(line) ?? [];
    if (name !== undefined) variables.push({ name, value });
    if (line.trim() === '' || line.startsWith('#')) continue;
    targets.push(targetOf(line, variables));
    variables = [];
  }
  return targets;
}

function targetOf(line: string, variables: readonly { readonly name: string; readonly value: string }[]): ShownTarget {
  const [, subSystem = '', target, rest = ''] = /^([^\s:]+)(?::(\S+))?\s*(.*)$/.exec(line) ?? [];
  const kv = new Map<string, ShownValue>();
  for (const envOverride of variables) {
    const key = envOverride.name
      .slice(`MINIO_${subSystem}_`.length, target === undefined ? undefined : -`_${target}`.length)
      .toLowerCase();
    kv.set(key, { key, value: '', envOverride });
  }
  for (const [, key = '', quoted, plain = ''] of rest.matchAll(/([^\s=]+)=(?:"([^"]*)"|(\S*))/g))
    kv.set(key, { ...kv.get(key), key, value: quoted ?? plain });
  return { subSystem, ...(target !== undefined && { target }), kv: [...kv.values()] };
}
