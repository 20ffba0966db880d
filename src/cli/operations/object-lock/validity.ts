/** Parses retention modes and periods from the command line. */
import { UsageError } from '../../../shared/base/index.js';
import { retentionEnd, type DefaultRetention, type RetentionMode } from '../../../shared/bucket/index.js';

/** Reads `governance` or `compliance`, and `30d` or `1y`. Throws UsageError. */
export function parseDefaultRetention(mode: string, validity: string): DefaultRetention {
  return { mode: parseMode(mode), ...parseValidity(validity) };
}

function parseMode(text: string): RetentionMode {
  const mode = text.toUpperCase();
  if (mode === 'GOVERNANCE' || mode === 'COMPLIANCE') return mode;
  throw new UsageError(`\`${text}\` is not a valid retention mode.`, 'Valid values: governance, compliance.');
}

function parseValidity(text: string): Pick<DefaultRetention, 'unit' | 'count'> {
  const [, digits = '', unit = ''] = /^(\d{1,6})([dy])$/i.exec(text) ?? [];
  if (Number(digits) > 0) return { unit: unit.toLowerCase() === 'd' ? 'Days' : 'Years', count: Number(digits) };
  throw new UsageError(`\`${text}\` is not a valid retention period.`, 'Specify days or years, such as 30d or 1y.');
}

/** Headers that lock new objects. Throws UsageError. */
export function lockHeaders(
  mode: string | undefined,
  validity: string | undefined,
  legalHold: string | undefined,
  nowMs: number,
): Record<string, string> {
  if ((mode === undefined) !== (validity === undefined))
    throw new UsageError('--retention-mode and --retention-duration must be used together.');
  const hold = legalHold?.toUpperCase();
  if (hold !== undefined && hold !== 'ON' && hold !== 'OFF')
    throw new UsageError(`\`${legalHold}\` is not a valid legal hold status.`, 'Valid values: on, off.');
  const retention = mode === undefined || validity === undefined ? undefined : parseDefaultRetention(mode, validity);
  return {
    ...(retention && {
      'x-amz-object-lock-mode': retention.mode,
      'x-amz-object-lock-retain-until-date': new Date(retentionEnd(retention, nowMs)).toISOString(),
    }),
    ...(hold !== undefined && { 'x-amz-object-lock-legal-hold': hold }),
  };
}
