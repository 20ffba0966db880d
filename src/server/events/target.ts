/**
 * A notification target. Each kind is a file in `targets/` and is tested by `test/support/contracts/event-target.ts`.
 */
import type { SettingName, Settings } from '../../shared/config/index.js';
import type { Receiver } from './receiver.js';
import type { SentEvent } from './record.js';

/** Several events are in flight at once, but never two of one object. An event can be sent more than once. */
export type EventTarget = Receiver<SentEvent>;

type Subsystem = SettingName extends infer Name
  ? Name extends `${infer S extends `notify_${string}`}.${string}`
    ? S
    : never
  : never;
type KeyOf<S extends string> = SettingName extends infer Name
  ? Name extends `${S}.${infer Key}`
    ? Key
    : never
  : never;

/** The settings of one target. */
export interface TargetSettings<S extends Subsystem> {
  text(key: KeyOf<S>): string;
  isOn(key: KeyOf<S>): boolean;
  number(key: KeyOf<S>): number;
  milliseconds(key: KeyOf<S>): number;
}

/**
 * Connects and checks that the service would accept events: the address, the credentials, the table or topic. On
 * failure it rejects with a message for the operator and leaves nothing open. The caller opens the target again after
 * an outage, so a target need not reconnect by itself.
 *
 * @param authorities additional CA certificates, PEM
 */
type Open<S extends Subsystem> = (settings: TargetSettings<S>, authorities: readonly string[]) => Promise<EventTarget>;

export interface TargetKind {
  readonly subsystem: Subsystem;
  /** The last field of its ARNs. */
  readonly kind: string;
  open(settings: Settings, target: string, authorities: readonly string[]): Promise<EventTarget>;
}

export const targetKind = <S extends Subsystem>(subsystem: S, kind: string, open: Open<S>): TargetKind => ({
  subsystem,
  kind,
  open: (settings, target, authorities) => {
    const nameOf = (key: KeyOf<S>): SettingName => `${subsystem}.${key}` as SettingName;
    return open(
      {
        text: (key) => settings.text(nameOf(key), target),
        isOn: (key) => settings.isOn(nameOf(key), target),
        number: (key) => Number(settings.text(nameOf(key), target)),
        milliseconds: (key) => settings.milliseconds(nameOf(key), target),
      },
      authorities,
    );
  },
});
