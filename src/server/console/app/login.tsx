/** The login form. Credentials are sent to the server once and are not stored. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { useCell } from './base/cell.js';
import { json } from './base/http.js';
import { useAction, useLoad } from './base/load.js';
import { beginOpenIdLogin, logIn, loginProblem, type Provider } from './base/session.js';
import { choose, language, t } from './base/text.js';
import { TextField } from './ui/field.js';
import { Mark } from './ui/mark.js';
import { Problem } from './ui/notes.js';

export function LogIn(): JSX.Element {
  const [accessKey, setAccessKey] = useState('');
  const [secretKey, setSecretKey] = useState('');
  const { isBusy, error, run } = useAction();
  const providers = useLoad((signal) => json<readonly Provider[]>('providers', { signal }), 'providers');
  const problem = useCell(loginProblem) ?? error ?? providers.error;
  const attempt = (work: () => Promise<void>): void => {
    loginProblem.set(undefined);
    run(work);
  };
  useEffect(() => {
    document.title = 'mts';
  }, []);
  return (
    <main class="login">
      <form
        onSubmit={(event) => {
          event.preventDefault();
          attempt(() => logIn(accessKey.trim(), secretKey));
        }}
      >
        <h1>
          <Mark /> mts
        </h1>
        <TextField
          label={t('Access key')}
          value={accessKey}
          onChange={setAccessKey}
          isFirst
          more={{ autocomplete: 'username', required: true, name: 'accessKey' }}
        />
        <TextField
          label={t('Secret key')}
          type="password"
          value={secretKey}
          onChange={setSecretKey}
          more={{ autocomplete: 'current-password', required: true, name: 'secretKey' }}
        />
        {problem !== undefined && <Problem error={problem} />}
        <button type="submit" class="primary" disabled={isBusy}>
          {t('Log in')}
        </button>
        {providers.value?.map((provider) => (
          <button
            type="button"
            key={provider.name}
            disabled={isBusy}
            onClick={() => attempt(() => beginOpenIdLogin(provider))}
          >
            {t('Log in with {name}', { name: provider.title })}
          </button>
        ))}
      </form>
      <button
        type="button"
        class="quiet"
        lang={language.value === 'zh' ? 'en' : 'zh-Hans'}
        onClick={() => choose(language.value === 'zh' ? 'en' : 'zh')}
      >
        {language.value === 'zh' ? 'English' : '中文'}
      </button>
    </main>
  );
}
