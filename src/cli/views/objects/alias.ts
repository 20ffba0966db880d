/** How aliases are shown. */
import type { Alias } from '../../../shared/client/index.js';
import { masked } from '../output/printable.js';

export const withoutSecrets = (alias: Alias): Alias => ({
  ...alias,
  secretKey: masked(alias.secretKey),
  sessionToken: masked(alias.sessionToken ?? '') || undefined,
});

/** An alias in mc's JSON format, which omits empty fields. `withSource` adds where the alias is defined. */
export function aliasObject(alias: Alias, withSource = false): object {
  const { name, url, accessKey, secretKey, sessionToken, credentialProvider, awsProfile, api, path, source } = alias;
  const members = {
    status: 'success',
    alias: name,
    URL: url,
    accessKey,
    secretKey,
    sessionToken,
    credentialProvider,
    awsProfile,
    api,
    path,
    src: withSource ? source : '',
  };
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== '' && value !== undefined));
}

export function aliasBlock(alias: Alias): string {
  const { name, url, accessKey, secretKey, credentialProvider, awsProfile, api, path, source } = alias;
  const credentials: readonly (readonly [string, string])[] =
    credentialProvider === undefined
      ? [
          ['AccessKey', accessKey],
          ['SecretKey', secretKey],
        ]
      : [['Provider', awsProfile === undefined ? 'AWS default chain' : `AWS profile ${awsProfile}`]];
  const rows = [['URL', url], ...credentials, ['API', api], ['Path', path], ['Src', source]] as const;
  return [name, ...rows.map(([label, value]) => `  ${label.padEnd(10)}: ${value}`)].join('\n');
}
