/** The OpenID and LDAP commands. LDAP has one unnamed configuration; OpenID may have several. */
import { UsageError } from '../../../shared/base/index.js';
import type { ProviderType } from '../../../shared/client/index.js';
import type { AdminCommand } from '../admin/admin-command.js';
import { argument } from '../command/positionals.js';
import { failWith } from '../command/failure.js';
import { linesOf, settingsFileFlags } from '../admin/settings-lines.js';
import { providerText, renderTable } from '../../views/index.js';

const WORDS: Readonly<Record<ProviderType, string>> = { openid: 'OpenID', ldap: 'LDAP' };

const target = argument('ALIAS');
const settings = argument('one or more KEY=VALUE pairs', 'optional list');
const name = argument('configuration name; omit for the default configuration', 'optional');

export const providerArguments = { ldap: { target }, openid: { target, name } };
export const providerSettings = { ldap: { target, settings }, openid: { target, name, settings } };

export const providerFlags = settingsFileFlags;

export async function configureProvider(
  command: AdminCommand,
  type: ProviderType,
  verb: 'add' | 'update',
  file: string | undefined,
): Promise<void> {
  const [alias = '', ...rest] = await command.givenNonEmpty(file === undefined ? 2 : 1);
  const isNamed = rest[0]?.includes('=') === false;
  if (isNamed && type === 'ldap')
    throw new UsageError('The LDAP configuration cannot have a name.', 'Specify settings as KEY=VALUE.');
  const { providers } = await command.identities(alias);
  const all = [...(isNamed ? rest.slice(1) : rest), ...(file === undefined ? [] : linesOf(file))].join(' ');
  const isApplied = await providers[verb](type, isNamed ? (rest[0] ?? '') : '', all, command.noteDisabled).catch(
    failWith(`Unable to ${verb} the ${WORDS[type]} configuration.`),
  );
  sayProviderApplied(command, alias, isApplied);
}

export async function enableProvider(command: AdminCommand, type: ProviderType, isOn: boolean): Promise<void> {
  const [alias, configuration] = await namedConfiguration(command);
  const { providers } = await command.identities(alias);
  const isApplied = await providers
    .update(type, configuration, isOn ? 'enable=on' : 'enable=off')
    .catch(failWith(`Unable to ${isOn ? 'enable' : 'disable'} the ${WORDS[type]} configuration.`));
  sayProviderApplied(command, alias, isApplied);
}

export async function removeProvider(command: AdminCommand, type: ProviderType): Promise<void> {
  const [alias, configuration] = await namedConfiguration(command);
  const { providers } = await command.identities(alias);
  const isApplied = await providers
    .remove(type, configuration)
    .catch(failWith(`Unable to remove the ${WORDS[type]} configuration.`));
  sayProviderApplied(command, alias, isApplied);
}

export async function listProviders(command: AdminCommand, type: ProviderType): Promise<void> {
  const [alias = ''] = await command.given();
  const { providers } = await command.identities(alias);
  const all = await providers.list(type).catch(failWith(`Unable to list the ${WORDS[type]} configurations.`));
  if (all.length === 0 && command.sayIfEmpty(`No ${WORDS[type]} configurations.`)) return;
  if (command.flags.json) command.document(all);
  else
    command.print(
      await renderTable(
        ['On?', 'Name', 'RoleARN'],
        all.map(({ enabled, name: own, roleARN = '' }) => [
          enabled ? 'on' : 'off',
          own === '_' ? '(default)' : own,
          roleARN,
        ]),
      ),
    );
}

export async function showProvider(command: AdminCommand, type: ProviderType): Promise<void> {
  const [alias, configuration] = await namedConfiguration(command);
  const { providers } = await command.identities(alias);
  const info = await providers
    .info(type, configuration)
    .catch(failWith(`Unable to get the ${WORDS[type]} configuration.`));
  if (command.flags.json) command.document(info);
  else command.print(providerText(info));
}

async function namedConfiguration(command: AdminCommand): Promise<[alias: string, configuration: string]> {
  const [alias = '', configuration = ''] = await command.givenNonEmpty();
  return [alias, configuration];
}

function sayProviderApplied(command: AdminCommand, alias: string, isApplied: boolean): void {
  const restart = isApplied ? '' : `\nPlease restart your server 'mts admin service restart ${alias}'.`;
  command.say({ status: 'success' }, `Successfully applied new settings.${restart}`);
}
