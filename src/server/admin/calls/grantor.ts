/** The limits on the credentials that the requester of an admin call may create or change. */
import { Grantor, type Authority, type Draft } from '../../iam/index.js';
import type { AdminRequest } from '../context.js';

export const grantorOf = (authority: Authority, request: AdminRequest, draft: Draft): Grantor =>
  new Grantor(authority, draft, request.who, (action) => request.may(action, ''));
