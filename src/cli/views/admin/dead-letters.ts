/** Dead letters as text: the events that their target, such as a webhook, has rejected. */
import { sanitize } from '../../../shared/base/index.js';
import type { DeadLetterEntry } from '../../../shared/client/index.js';
import { formatTime } from '../output/time.js';

export const deadLetterLine = ({ id, rejected, target, eventName, key = '', reason }: DeadLetterEntry): string =>
  [id, formatTime(new Date(rejected)), target, ...(eventName === undefined ? [] : [`${eventName} ${key}`]), reason]
    .map((cell) => sanitize(cell))
    .join('  ');
