/** The console's entry point: the login form, or the view that the URL names. */
import { render, type JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { useCell } from './base/cell.js';
import { isThere } from './base/http.js';
import { findSession, session } from './base/session.js';
import { language, t } from './base/text.js';
import { applyTheme } from './base/theme.js';
import { UploadList } from './files/upload-list.js';
import { LogIn } from './login.js';
import { Navigation } from './navigation.js';
import { Confirmations } from './ui/confirm.js';
import { Icon } from './ui/icon.js';
import { Toasts, Waiting } from './ui/notes.js';
import { View } from './views.js';
import './style/base.css';
import './style/controls.css';
import './style/frame.css';
import './style/lists.css';
import './style/files.css';

function App(): JSX.Element {
  const who = useCell(session);
  const words = useCell(language);
  const isHere = useCell(isThere);
  useEffect(() => void findSession(), []);
  useEffect(() => {
    document.documentElement.lang = words === 'zh' ? 'zh-Hans' : 'en';
  }, [words]);
  return (
    <div class="app" key={words}>
      {!isHere && (
        <p class="lost" role="alert">
          <Icon name="warning" /> {t('The server is unreachable. Reconnecting…')}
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
          <UploadList />
        </>
      )}
      <Toasts />
    </div>
  );
}

applyTheme();
render(<App />, document.body);
