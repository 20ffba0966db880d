/** The speed of background work, from MinIO's `scanner` and `heal` settings and MTS_JOB_SHARE. */
import { UsageError } from '../../../shared/base/index.js';
import type { Settings } from '../../../shared/config/index.js';
import { DEFAULT_SPEEDS, type Speeds } from '../../../engine/store/index.js';
import type { Environment } from '../../../shared/service/index.js';

const SCANNER_SPEEDS: Readonly<Record<string, Partial<Speeds>>> = {
  fastest: { scanner: { pauseFactor: 0, pauseMaxMs: 0 }, scanPollMs: 1000, scanRestFactor: 0 },
  fast: { scanner: { pauseFactor: 1, pauseMaxMs: 100 }, scanRestFactor: 1 },
  slow: { scanner: { pauseFactor: 30, pauseMaxMs: 15_000 } },
  slowest: { scanner: { pauseFactor: 100, pauseMaxMs: 15_000 }, scanPollMs: 30 * 60_000 },
};
const HEAL_WORKERS_MAX = 64;

/**
 * The throttle of background jobs. MTS_JOB_SHARE is the percentage of time that they may work while requests are being
 * served. Throws a UsageError.
 */
export function jobSpeed({ MTS_JOB_SHARE: text = '' }: Environment): Speeds['jobs'] {
  if (text.trim() === '') return DEFAULT_SPEEDS.jobs;
  const percent = Number(/^(\d{1,3})%?$/.exec(text.trim())?.[1]);
  if (!(percent >= 1 && percent <= 100))
    throw new UsageError(`MTS_JOB_SHARE is ${text}, which is not a percentage`, 'set it to 1 to 100, or unset it');
  return { ...DEFAULT_SPEEDS.jobs, pauseFactor: 100 / percent - 1 };
}

export function speedsIn(settings: Settings, jobs: Speeds['jobs']): Speeds {
  const speeds = { ...DEFAULT_SPEEDS, ...SCANNER_SPEEDS[settings.text('scanner.speed')] };
  const duration = (name: 'scanner.max_wait' | 'heal.max_sleep'): number | undefined =>
    settings.chosen(name) === undefined ? undefined : settings.milliseconds(name);
  const delay = Number(settings.given('scanner.delay'));
  const workers = Number(settings.given('heal.drive_workers'));
  return {
    ...speeds,
    jobs,
    scanner: {
      pauseFactor: delay >= 0 && Number.isFinite(delay) ? delay : speeds.scanner.pauseFactor,
      pauseMaxMs: duration('scanner.max_wait') ?? speeds.scanner.pauseMaxMs,
      isAlways: settings.given('scanner.idle_speed') === 'on',
    },
    heal: { ...speeds.heal, pauseMaxMs: duration('heal.max_sleep') ?? speeds.heal.pauseMaxMs },
    healWorkers: workers >= 1 ? Math.min(workers, HEAL_WORKERS_MAX) : speeds.healWorkers,
  };
}
