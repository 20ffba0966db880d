/** Texts that are equal for policies with the same meaning, whichever server has formatted them. */

type Json = Readonly<Record<string, unknown>>;

const listOf = (value: unknown): unknown[] => (value === undefined || value === null ? [] : [value].flat());

/** One text for each action and resource of each statement, because servers merge and reorder statements. */
export function policyPermissions(policy: unknown): string[] {
  const document = (typeof policy === 'string' && policy !== '' ? JSON.parse(policy) : policy) as Json | null;
  const permissions = (listOf(document?.['Statement']) as Json[]).flatMap(({ Action, Resource, ...rest }) => {
    const others = canonicalJson({
      ...rest,
      Sid: undefined,
      Condition: canonicalConditions(rest['Condition']),
      Principal: rest['Principal'] === '*' ? { AWS: '*' } : rest['Principal'],
    });
    const orNone = (value: unknown): string[] => (listOf(value).length > 0 ? listOf(value).map(String) : ['']);
    return orNone(Action).flatMap((action) => orNone(Resource).map((resource) => `${action} ${resource} ${others}`));
  });
  return [...new Set(permissions)].sort();
}

/** A list of one equals its item, and an empty list or object equals none. */
function canonicalJson(value: unknown): string {
  if (value === undefined || value === null) return '';
  if (Array.isArray(value)) return [...new Set(value.map(canonicalJson))].sort().join('|');
  if (typeof value !== 'object') return JSON.stringify(typeof value === 'string' ? value : JSON.stringify(value));
  const members = Object.entries(value).map(([name, member]) => [name, canonicalJson(member)] as const);
  const texts = members.flatMap(([name, text]) => (text === '' ? [] : `${name}=${text}`));
  return texts.length === 0 ? '' : `(${texts.sort().join(', ')})`;
}

/** MinIO stores an address as its network, and a date in whole seconds. */
function canonicalConditions(conditions: unknown): Json {
  const mapped = (members: unknown, convert: (value: unknown, name: string) => unknown): Json =>
    Object.fromEntries(Object.entries(members ?? {}).map(([name, value]) => [name, convert(value, name)]));
  return mapped(conditions, (keys, operator) =>
    mapped(keys, (values) =>
      listOf(values)
        .map(String)
        .map((text) => {
          if (operator.includes('IpAddress')) return networkOf(text);
          if (/Bool|Null/.test(operator)) return text.toLowerCase();
          return operator.includes('Date') ? Math.floor(Date.parse(text) / 1000) || text : text;
        }),
    ),
  );
}

function networkOf(text: string): string {
  const [address = '', length = address.includes(':') ? '128' : '32'] = text.split('/');
  const masked = (groups: readonly string[], radix: number, bits: number): string[] =>
    groups.map((group, index) => {
      const hostBits = bits - Math.min(Math.max(Number(length) - bits * index, 0), bits);
      return ((parseInt(group, radix) >> hostBits) << hostBits).toString(radix);
    });
  if (!URL.canParse(`http://[${address}]`)) return `${masked(address.split('.'), 10, 8).join('.')}/${length}`;
  const [head = [], tail = []] = new URL(`http://[${address}]`).host
    .split('::')
    .map((part) => part.match(/\w+/g) ?? []);
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  return `${masked([...head, ...zeros, ...tail], 16, 16).join(':')}/${length}`;
}
