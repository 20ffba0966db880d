/** OpenID and LDAP configurations. */
import type { ProviderInfo } from '../../../shared/client/index.js';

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
