/** Settings as they are entered, stored and shown, and their effective values. */
import { describe, expect, it } from 'vitest';

import {
  exportedLines,
  openStored,
  parseConfigTarget,
  resetLines,
  normalizedValue,
  setLines,
  Settings,
  shownTarget,
  SUBSYSTEMS,
  type StoredSettings,
  type Subsystem,
} from '../../../src/shared/config/index.js';

const set = (text: string, stored: StoredSettings = {}): StoredSettings => setLines(stored, text).stored;
const shown = (stored: StoredSettings, configTarget: string, environment = {}): string =>
  shownTarget(new Settings(environment, stored), parseConfigTarget(configTarget));

describe('the table of settings', () => {
  it.each(SUBSYSTEMS as readonly Subsystem[])('has valid defaults for $name', ({ settings }) => {
    expect(new Set(settings.map(({ key }) => key)).size).toBe(settings.length);
    for (const { type, default: value, key } of settings) expect(normalizedValue(type, value), key).toBe(value);
  });
});

describe('a configuration line', () => {
  it('is stored by key, and survives changes of other keys', () => {
    const stored = set('site region=eu-1', set('site name=main comment="two words"'));
    expect(stored).toEqual({
      site: {
        _: [
          { key: 'name', value: 'main' },
          { key: 'comment', value: 'two words' },
          { key: 'region', value: 'eu-1' },
        ],
      },
    });
  });

  it('may have spaces, equals signs and key names in its values', () => {
    const stored = set(
      'notify_postgres:db connection_string=host=db port=5432 dbname=minio table=events comment="format=x y"',
    );
    expect(new Settings({}, stored).rawValue('notify_postgres.connection_string', 'db')).toBe(
      'host=db port=5432 dbname=minio',
    );
    expect(new Settings({}, stored).rawValue('notify_postgres.format', 'db')).toBe('');
  });

  it('that configures a notification target enables the target, unless the line has enable=off', () => {
    const settings = new Settings({}, set('notify_webhook:a endpoint=http://hooks/\nnotify_webhook:b enable=off'));
    expect(['a', 'b', '_'].map((target) => settings.isOn('notify_webhook.enable', target))).toEqual([
      true,
      false,
      false,
    ]);
    expect(settings.targets('notify_webhook')).toEqual(['_', 'a', 'b']);
  });

  it.each([
    ['apy requests_max=1', 'unknown configuration subsystem "apy"'],
    ['api:x requests_max=1', 'api does not support named targets'],
    ['api', 'no settings specified for api'],
    ['api request_max=1', 'api has no setting "request_max"'],
    ['notify_webhook:a endpoint=http://hooks/ auth_tokn=secret', 'notify_webhook has no setting "auth_tokn"'],
    ['notify_webhook:a endpoint="http://hooks/" queue_limit=5 tokn=secret', 'notify_webhook has no setting "tokn"'],
    ['identity_openid config_url=http://id/ client_id=a client_secrt=b', 'has no setting "client_secrt"'],
    ['api requests_max=many', 'api requests_max is "many"'],
    ['api replication_max_workers=501', 'api replication_max_workers is "501"'],
    ['api stale_uploads_expiry=3', 'api stale_uploads_expiry is "3"'],
    ['notify_webhook:a endpoint=hooks', 'endpoint is "hooks"'],
    ['notify_webhook:a queue_limit=5', 'notify_webhook:a requires endpoint'],
    ['notify_amqp:a url=amqp//me:secret@host', 'url is an invalid value'],
    ['storage_class standard=2', 'standard is "2"'],
    ['# api requests_max=1', 'no setting'],
  ])('is refused if invalid: %s', (text, message) => {
    expect(() => set(text)).toThrow(message);
  });

  it('accepts synonyms of on', () => {
    expect(set('compression enable=true')).toEqual(set('compression enable=on'));
  });

  it('is removed by a reset, entirely or by key', () => {
    const stored = set('api requests_max=5 root_access=off\nnotify_webhook:a endpoint=http://hooks/');
    const settings = new Settings({}, resetLines(stored, 'api root_access\nnotify_webhook:a').stored);
    expect([settings.text('api.root_access'), settings.text('api.requests_max')]).toEqual(['on', '5']);
    expect(settings.targets('notify_webhook')).toEqual(['_']);
    expect(() => resetLines(stored, 'notify_webhook:b')).toThrow('notify_webhook:b is not configured');
  });

  it('is reported if this server ignores it', () => {
    expect(setLines({}, 'api list_quorum=auto root_access=on').idle).toEqual(['api list_quorum']);
    expect(setLines({}, 'api list_quorum=strict').idle).toEqual([]);
  });
});

describe('the displayed configuration', () => {
  it('is valid input, with defaults and without secrets', () => {
    const stored = set('notify_webhook:a endpoint=http://hooks/ auth_token=hidden comment="two words"');
    const text = shown(stored, 'notify_webhook:a');
    expect(text).toBe(
      'notify_webhook:a endpoint=http://hooks/ queue_limit=0 queue_dir= client_cert= client_key= comment="two words" \n',
    );
    expect(new Settings({}, set(text)).text('notify_webhook.comment' as never, 'a')).toBe('two words');
  });

  it.each(['site', 'site:', 'site:_'])(
    "shows a subsystem's default target for each way to name it: %s",
    (configTarget) => {
      expect(shown({}, configTarget)).toBe('site name= region= \n');
    },
  );

  it('begins with a comment line for each environment variable that overrides a setting', () => {
    expect(shown({}, 'site', { MINIO_SITE_REGION: 'eu-1' })).toBe('# MINIO_SITE_REGION=eu-1\nsite name= region= \n');
  });

  it('is complete in an export, which imports to the same settings', () => {
    const stored = set(
      'site region=eu-1\nnotify_redis:a address=redis:6379 key=events password=hidden\napi root_access=off',
    );
    const text = exportedLines(new Settings({}, stored));
    expect(text).toContain('# compression enable=off ');
    expect(text).toContain('password=hidden');
    const again = new Settings({}, set(text));
    expect(exportedLines(again)).toBe(text);
  });
});

describe('the effective value', () => {
  const stored = set(
    'site region=eu-1\napi stale_uploads_expiry=90m cors_allow_origin=https://a.example,https://b.example',
  );

  it('comes from the environment, then the stored configuration, then the default', () => {
    const settings = new Settings({ MINIO_REGION: 'eu-2', MINIO_NOTIFY_NATS_SUBJECT_x: 's' }, stored);
    expect(settings.text('site.region')).toBe('eu-2');
    expect(settings.milliseconds('api.stale_uploads_expiry')).toBe(5_400_000);
    expect(settings.list('api.cors_allow_origin')).toEqual(['https://a.example', 'https://b.example']);
    expect(settings.text('scanner.speed')).toBe('default');
    expect(settings.targets('notify_nats')).toEqual(['_', 'x']);
  });

  it('is the default if the stored value is invalid, which is reported', () => {
    const settings = new Settings({}, { api: { _: [{ key: 'stale_uploads_expiry', value: 'soon' }] } });
    expect(settings.text('api.stale_uploads_expiry')).toBe('24h');
    expect(settings.faults()).toEqual([expect.stringContaining('api stale_uploads_expiry is "soon"')]);
  });

  it.each(['', 'no JSON', '[]', '{"api":5,"site":{"_":[5,{"key":"region"}],"x":null}}'])(
    'is the default if the stored document is malformed: %j',
    (text) => {
      expect(new Settings({}, openStored(Buffer.from(text)) ?? {}).text('site.region')).toBe('');
    },
  );
});
