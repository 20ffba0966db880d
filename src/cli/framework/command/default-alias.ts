/**
 * Chooses the alias when the user runs a read-only command without one. The last resort is the alias `@here`, which
 * stands for this machine's service: the mts or MinIO server that /etc/default/mts or /etc/default/minio configures.
 */
import { UsageError } from '../../../shared/base/index.js';
import { SERVICE_ALIAS, type LocalService, type Session } from '../../operations/index.js';
import { ArgumentError } from './positionals.js';

const LISTED_MAX = 20;

/**
 * The alias that MTS_ALIAS names, else the only configured one, else that of this machine's service. Throws an
 * ArgumentError if there is none.
 */
export async function chooseAlias(
  words: string,
  session: Session,
  usage: readonly string[],
): Promise<{ readonly name: string; readonly notice: string }> {
  const { aliases } = session;
  const wanted = process.env['MTS_ALIAS'] ?? '';
  if (wanted === SERVICE_ALIAS) return requireService(session);
  // Accept only an alias. A path would select a local directory, or a bucket that `admin heal` would then heal.
  const named = aliases.find(wanted);
  if (named !== undefined)
    return { name: named.name, notice: `Using \`${named.name}\` (${named.url}) from MTS_ALIAS.` };
  const configured = aliases.configured();
  const [first] = configured;
  if (wanted === '' && first !== undefined && configured.length === 1)
    return { name: first.name, notice: `Using \`${first.name}\` (${first.url}), the only alias.` };
  const service = wanted === '' ? await session.loadService() : undefined;
  if (service !== undefined) return chosen(service);
  const names = configured.slice(0, LISTED_MAX).map(({ name }) => name);
  const more = configured.length > names.length ? ` and ${configured.length - names.length} more` : '';
  const hint =
    first === undefined
      ? 'No alias is configured: add one with `mts alias set NAME URL`, or run the command as root on a node.'
      : `Specify one, or set MTS_ALIAS to one: ${names.join(', ')}${more}.`;
  // Do not repeat the value in the message if it may be a URL with credentials.
  const value = wanted.includes('@') ? 'The value of MTS_ALIAS' : `\`${wanted}\` in MTS_ALIAS`;
  throw new ArgumentError(wanted === '' ? `\`${words}\` needs an alias.` : `${value} is not an alias.`, hint, usage);
}

/** Loads the service's alias when the user has named it. Throws a UsageError if no service file is readable. */
export async function requireService(session: Session): Promise<ReturnType<typeof chosen>> {
  const service = await session.loadService();
  if (service !== undefined) return chosen(service);
  throw new UsageError(
    `\`${SERVICE_ALIAS}\` needs a readable /etc/default/mts or /etc/default/minio that sets MINIO_VOLUMES.`,
    'Run the command as root on a node, or specify an alias.',
  );
}

const chosen = ({ alias: { name, url, source } }: LocalService) => ({
  name,
  notice: `Using \`${name}\` (${url}) from ${source}.`,
});
