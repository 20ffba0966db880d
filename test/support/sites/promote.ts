/** A promotion through the admin API, forced if it has to be. */
import type { Confirmed } from '../../../src/shared/base/index.js';
import type { PromotionPlan, ReplicationAdmin } from '../../../src/shared/client/index.js';

export async function promote(admin: ReplicationAdmin): Promise<PromotionPlan> {
  return admin.promote((await admin.planPromotion()) as Confirmed<PromotionPlan>);
}
