/** The console's entry point: the login form, or the view that the URL names. */
import { render, type JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { useCell } from './base/cell.js';
import { isThere } from './base/http.js';
import { findSession, guardDownload, session, type Session } from './base/session.js';
import { language, t } from './base/text.js';
import { applyTheme } from './base/theme.js';
import { UploadList } from './files/upload-list.js';
import { LogIn } from './login.js';
import { Navigation } from './navigation.js';
import { Confirmations } from './ui/confirm.js';
import { guardDoubleClicks } from './ui/double-click.js';
import { Icon } from './ui/icon.js';
import { DataAge, Toasts, Waiting } from './ui/notes.js';
import { View } from './views.js';
import './style/base.css';
import './style/controls.css';
import './style/frame.css';
import './style/lists.css';
import './style/files.css';

/** The warning to show above every view, if the server is unreachable or the session is restricted. */
function warningOf(who: Session | null | undefined, isHere: boolean): string | undefined {
  if (!isHere) return t('The server is unreachable. Reconnecting…');
  if (who?.statusOnly !== undefined)
    return t(
      'The cluster could not store a session, so only the status and the history are available. Log in again when it accepts writes.',
    );
  return who?.isSuspended === true
    ? t('You are a member of a disabled group, so all your requests are denied. Contact an administrator.')
    : undefined;
}

function App(): JSX.Element {
  const who = useCell(session);
  const words = useCell(language);
  const warning = warningOf(who, useCell(isThere));
  useEffect(() => void findSession(), []);
  useEffect(() => {
    document.documentElement.lang = words === 'zh' ? 'zh-Hans' : 'en';
  }, [words]);
  return (
    <div class="app" key={words}>
      {warning !== undefined && (
        <p class="lost" role="alert">
          <Icon name="warning" /> {warning}
        </p>
      )}
      {who === undefined && <Waiting />}
      {who === null && <LogIn />}
      {who && (
        <>
          <a class="skip" href="#main">
            {t('Skip to content')}
          </a>
          <Confirmations />
          <Navigation />
          <View />
          <DataAge />
          <UploadList />
        </>
      )}
      <Toasts />
    </div>
  );
}

applyTheme();
document.addEventListener('click', guardDownload);
guardDoubleClicks();
render(<App />, document.body);
