/** Notification targets: their ARNs, their state, and the bucket rules that use them. */
import type { JSX } from 'preact';
import { adminGet, listBuckets } from '../base/admin.js';
import { readDocument } from '../base/documents.js';
import { isDenied } from '../base/http.js';
import { useLoad, type Loaded } from '../base/load.js';
import { parse, pathOf } from '../base/s3.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { Problem } from '../ui/notes.js';
import { textIn } from './rules.js';

interface Status {
  readonly status: string;
  readonly mts?: { readonly reason?: string };
}

export interface Target extends Status {
  readonly arn: string;
}

interface Info {
  readonly region?: string;
  readonly services?: {
    /** The status of each target, keyed by the target's kind (such as `webhook`) and then by its name. */
    readonly notifications?: readonly Readonly<Record<string, readonly Readonly<Record<string, Status>>[]>>[];
  };
}

async function listTargets(signal: AbortSignal): Promise<readonly Target[]> {
  const { region = '', services } = await adminGet<Info>('info', {}, signal);
  return (services?.notifications ?? [])
    .flatMap((kinds) => Object.entries(kinds))
    .flatMap(([kind, named]) =>
      named
        .flatMap((target) => Object.entries(target))
        .map(([name, status]) => ({ arn: `arn:minio:sqs:${region}:${name}:${kind}`, ...status })),
    );
}

/** The configured targets; none if the user may not list them. */
export const useTargets = (): Loaded<readonly Target[]> =>
  useLoad((signal) => (may('admin:ServerInfo') ? listTargets(signal) : Promise.resolve([])), 'targets');

/** The name and kind of a target, which are the last two parts of its ARN, such as `primary:webhook`. */
export const nameOf = (arn: string): string => arn.split(':').slice(-2).join(':');

export const TargetFault = ({ target }: { readonly target: Target | undefined }): JSX.Element | null =>
  target?.status === 'offline' ? (
    <Problem error={new Error(`${nameOf(target.arn)}: ${t('The target is offline.')} ${target.mts?.reason ?? ''}`)} />
  ) : null;

/** The kind of target that a configuration subsystem defines, as in an ARN: `webhook` for `notify_webhook`. */
export const kindOf = (subsystem: string): string =>
  subsystem === 'notify_postgres' ? 'postgresql' : subsystem.slice('notify_'.length);

export const eventsOf = (rule: Element): string =>
  [...rule.querySelectorAll('Event')].map((event) => event.textContent ?? '').join(', ');

/**
 * Finds the notification rules that send to a target. Buckets whose rules the user may not read are skipped.
 *
 * @param target the target's name in the server configuration, such as `notify_webhook:primary`
 */
export async function rulesSendingTo(
  target: string,
  signal: AbortSignal,
): Promise<readonly { readonly bucket: string; readonly events: string }[]> {
  const [subsystem = '', name = '_'] = target.split(':');
  const rules = [];
  for (const { name: bucket } of await listBuckets(signal)) {
    const text = await readDocument(pathOf(bucket, '', { notification: '' }), signal).catch((error: unknown) => {
      if (isDenied(error)) return '';
      throw error;
    });
    for (const rule of parse(text).documentElement.children)
      if (nameOf(textIn(rule, 'Queue')) === `${name}:${kindOf(subsystem)}`)
        rules.push({ bucket, events: eventsOf(rule) });
  }
  return rules;
}
