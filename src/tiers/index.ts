/**
 * tiers: reads object data that MinIO transitioned to remote tiers, using MinIO's tier configuration and the S3 client.
 */
export { RemoteTiers, type TierOptions } from './remote-tiers.js';
