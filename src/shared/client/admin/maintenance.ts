/** Takes drives and nodes of an mts server out of service, and brings them back. */
import type { S3 } from '../s3.js';
import type { MaintenancePlan, MaintenanceRequest, MaintenanceResult } from './maintenance-types.js';
import { rejectWebPage, responseBytes } from './response.js';

/** MinIO and mts 0.6 lack these calls: `isUnknownAdminCall` is true for their error. */
export class MaintenanceClient {
  constructor(private readonly s3: S3) {}

  /** Changes nothing. A refusal is no error here: the plan's `obstacles` give its reasons. */
  plan(request: MaintenanceRequest, signal?: AbortSignal): Promise<MaintenancePlan> {
    return this.#send(request, true, signal);
  }

  /**
   * Makes the change. The server checks for obstacles again, whatever `plan` returned. If it finds any, this fails with
   * XMinioAdminMaintenanceRefused and the reasons.
   */
  apply(request: MaintenanceRequest, signal?: AbortSignal): Promise<MaintenanceResult> {
    return this.#send(request, false, signal);
  }

  async #send<T>(request: MaintenanceRequest, isDryRun: boolean, signal: AbortSignal | undefined): Promise<T> {
    const subject = 'drive' in request ? { drive: request.drive } : { node: request.node };
    const forMs = request.action === 'cordon' ? request.forMs?.toFixed(0) : undefined;
    const response = await this.s3.request({
      method: 'POST',
      plainPath: `/minio/admin/v3/mts/${'drive' in request ? 'drive' : 'node'}/${request.action}`,
      query: { ...subject, forMs, 'dry-run': String(isDryRun) },
      signal,
      // A repeated request could undo what another operator has done in between.
      attempts: 1,
    });
    return JSON.parse((await responseBytes(rejectWebPage(response, this.s3.alias.url))).toString('utf8')) as T;
  }
}
