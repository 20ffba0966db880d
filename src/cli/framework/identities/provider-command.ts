/** The base of the OpenID and LDAP commands. LDAP has one unnamed configuration; OpenID may have several. */
import type { Command } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { ProviderInfo, ProviderType } from '../../../shared/client/index.js';
import { AdminCommand } from '../admin/admin-command.js';
import { argument } from '../command/positionals.js';
import { failWith } from '../command/failure.js';
import { linesOf, settingsFileFlags } from '../admin/settings-lines.js';
import { renderTable } from '../../views/index.js';

const WORDS: Readonly<Record<ProviderType, string>> = { openid: 'OpenID', ldap: 'LDAP' };

const target = argument('ALIAS');
const settings = argument('one or more KEY=VALUE pairs', 'optional list');
const name = argument('configuration name; omit for the default configuration', 'optional');

export const providerArguments = { ldap: { target }, openid: { target, name } };
export const providerSettings = { ldap: { target, settings }, openid: { target, name, settings } };

export const providerFlags = settingsFileFlags;

export abstract class ProviderCommand<T extends typeof Command> extends AdminCommand<T> {
  protected async apply(type: ProviderType, verb: 'add' | 'update', file: string | undefined): Promise<void> {
    const [alias = '', ...rest] = await this.givenNonEmpty(file === undefined ? 2 : 1);
    const isNamed = rest[0]?.includes('=') === false;
    if (isNamed && type === 'ldap')
      throw new UsageError('The LDAP configuration cannot have a name.', 'Specify settings as KEY=VALUE.');
    const { providers } = await this.identities(alias);
    const all = [...(isNamed ? rest.slice(1) : rest), ...(file === undefined ? [] : linesOf(file))].join(' ');
    const isApplied = await providers[verb](type, isNamed ? (rest[0] ?? '') : '', all, this.noteDisabled).catch(
      failWith(`Unable to ${verb} the ${WORDS[type]} configuration.`),
    );
    this.#sayApplied(alias, isApplied);
  }

  protected async enable(type: ProviderType, isOn: boolean): Promise<void> {
    const [alias, configuration] = await this.#named();
    const { providers } = await this.identities(alias);
    const isApplied = await providers
      .update(type, configuration, isOn ? 'enable=on' : 'enable=off')
      .catch(failWith(`Unable to ${isOn ? 'enable' : 'disable'} the ${WORDS[type]} configuration.`));
    this.#sayApplied(alias, isApplied);
  }

  protected async removeProvider(type: ProviderType): Promise<void> {
    const [alias, configuration] = await this.#named();
    const { providers } = await this.identities(alias);
    const isApplied = await providers
      .remove(type, configuration)
      .catch(failWith(`Unable to remove the ${WORDS[type]} configuration.`));
    this.#sayApplied(alias, isApplied);
  }

  protected async listProviders(type: ProviderType): Promise<void> {
    const [alias = ''] = await this.given();
    const { providers } = await this.identities(alias);
    const all = await providers.list(type).catch(failWith(`Unable to list the ${WORDS[type]} configurations.`));
    if (all.length === 0 && this.sayIfEmpty(`No ${WORDS[type]} configurations.`)) return;
    if (this.flags.json) this.document(all);
    else
      this.print(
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

  protected async showProvider(type: ProviderType): Promise<void> {
    const [alias, configuration] = await this.#named();
    const { providers } = await this.identities(alias);
    const info = await providers
      .info(type, configuration)
      .catch(failWith(`Unable to get the ${WORDS[type]} configuration.`));
    if (this.flags.json) this.document(info);
    else this.print(providerText(info));
  }

  async #named(): Promise<[alias: string, configuration: string]> {
    const [alias = '', configuration = ''] = await this.givenNonEmpty();
    return [alias, configuration];
  }

  #sayApplied(alias: string, isApplied: boolean): void {
    const restart = isApplied ? '' : `\nPlease restart your server 'mts admin service restart ${alias}'.`;
    this.say({ status: 'success' }, `Successfully applied new settings.${restart}`);
  }
}

export function providerText({ info }: ProviderInfo): string {
  if (info.length === 0) return 'Not configured.';
  const enable = info.find(({ key }) => key === 'enable')?.value ?? 'on';
  const width = Math.max(...info.map(({ key }) => key.length)) + 1;
  return [
    `${'enable:'.padStart(width)} ${enable}`,
    ...info
      .filter(({ key }) => key !== 'enable')
      .map(
        ({ key, value, isCfg, isEnv }) =>
          `${`${key}:`.padStart(width)} ${value}${isCfg && isEnv ? ' (environment)' : ''}`,
      ),
  ].join('\n');
}
