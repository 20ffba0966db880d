/** The main menu, and the dialog with the user's preferences. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useCell } from './base/cell.js';
import { time } from './base/format.js';
import { useAction } from './base/load.js';
import { addressOf, Link, useRoute } from './base/route.js';
import { isStatusOnly, logOut, may, session } from './base/session.js';
import { choose, language, t } from './base/text.js';
import { chooseTheme, theme, type Theme } from './base/theme.js';
import { ChangePassword } from './password.js';
import { Dialog } from './ui/dialog.js';
import { Icon, type IconName } from './ui/icon.js';
import { Mark } from './ui/mark.js';

interface Way {
  readonly name: string;
  readonly icon: IconName;
  readonly to: string;
  /** The entry is marked as the current page if the first segment of the route is one of these. */
  readonly paths: readonly string[];
  readonly isOpen: boolean;
}

export function Navigation(): JSX.Element {
  const { path } = useRoute();
  const [isOpen, setOpen] = useState(false);
  const user = useCell(session)?.name ?? '';
  const isComplete = !isStatusOnly();
  const ways: readonly Way[] = [
    { name: t('Objects'), icon: 'bucket', to: addressOf([]), paths: ['', 'files', 'settings'], isOpen: isComplete },
    {
      name: t('Cluster'),
      icon: 'cluster',
      to: addressOf(['cluster']),
      paths: ['cluster'],
      isOpen: may('admin:ServerInfo'),
    },
    { name: t('Access'), icon: 'people', to: addressOf(['access']), paths: ['access'], isOpen: isComplete },
    {
      name: t('Monitoring'),
      icon: 'live',
      to: addressOf(['live']),
      paths: ['live'],
      isOpen: (isComplete && may('admin:ServerTrace')) || may('admin:ConsoleLog'),
    },
  ];
  return (
    <nav class="navigation" aria-label={t('Main menu')}>
      <p class="brand">
        <Mark /> mts
      </p>
      {ways.map(
        ({ name, icon, to, paths, isOpen: isShown }) =>
          isShown && (
            <Link key={to} to={to} aria-current={paths.includes(path[0] ?? '') ? 'page' : undefined}>
              <Icon name={icon} /> <span>{name}</span>
            </Link>
          ),
      )}
      <button type="button" class="self" onClick={() => setOpen(true)}>
        <Icon name="user" /> <span>{user}</span>
      </button>
      {isOpen && <Self onClose={() => setOpen(false)} />}
    </nav>
  );
}

function Self({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const who = session.value;
  const chosen = useCell(theme);
  const { error, run } = useAction();
  const [isChanging, setChanging] = useState(false);
  if (isChanging) return <ChangePassword onClose={onClose} />;
  const themes: readonly (readonly [Theme, string])[] = [
    ['auto', t('System')],
    ['light', t('Light')],
    ['dark', t('Dark')],
  ];
  return (
    <Dialog title={who?.name ?? ''} error={error} onClose={onClose}>
      <p class="hint">
        {t('Session expires: {time}. Server version: {version}.', {
          time: time(who?.expires ?? 0),
          version: `mts ${who?.version ?? ''}`,
        })}
      </p>
      <fieldset class="choice">
        <legend>{t('Theme')}</legend>
        {themes.map(([name, words]) => (
          <label key={name}>
            <input type="radio" name="theme" checked={chosen === name} onChange={() => chooseTheme(name)} />
            {words}
          </label>
        ))}
      </fieldset>
      <fieldset class="choice">
        <legend>{t('Language')}</legend>
        {(['en', 'zh'] as const).map((name) => (
          <label key={name} lang={name === 'zh' ? 'zh-Hans' : 'en'}>
            <input type="radio" name="language" checked={language.value === name} onChange={() => choose(name)} />
            {name === 'zh' ? '中文' : 'English'}
          </label>
        ))}
      </fieldset>
      {who?.mayChangePassword === true && (
        <button type="button" onClick={() => setChanging(true)}>
          {t('Change password')}
        </button>
      )}
      <button type="button" onClick={() => run(logOut)}>
        <Icon name="exit" /> {t('Log out')}
      </button>
    </Dialog>
  );
}
