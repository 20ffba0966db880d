/** The registry of target types. */
import type { TargetKind } from '../target.js';
import { amqp } from './amqp.js';
import { elasticsearch } from './elasticsearch.js';
import { kafka } from './kafka.js';
import { mqtt } from './mqtt.js';
import { mysql } from './mysql.js';
import { nats } from './nats.js';
import { nsq } from './nsq.js';
import { postgres } from './postgres.js';
import { redis } from './redis.js';
import { webhook } from './webhook.js';

export const TARGET_KINDS: readonly TargetKind[] = [
  webhook,
  amqp,
  kafka,
  mqtt,
  nats,
  nsq,
  elasticsearch,
  mysql,
  postgres,
  redis,
];
