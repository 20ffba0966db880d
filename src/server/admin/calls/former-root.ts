/** `mts/former-root`: makes data encrypted with the previous root credentials readable with the current ones. */
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readSealed, textIn } from '../sealed.js';

export async function adoptFormerRoot(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  if (!request.who.isOwner) throw invalidArgument('Only the root user can perform this operation.');
  const members = await readSealed(request);
  const [accessKey, secretKey] = [textIn(members, 'accessKey'), textIn(members, 'secretKey')];
  if (accessKey === undefined || secretKey === undefined)
    throw invalidArgument('Specify both the previous access key and the previous secret key.');
  return { json: await context.adoptRoot({ accessKey, secretKey }) };
}
