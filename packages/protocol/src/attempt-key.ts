/**
 * The map key of an attempt. Nearly all are first attempts, which need no new string to be built, hashed and stored.
 */
export const attemptKey = ({ requestId, attempt }: { readonly requestId: string; readonly attempt: number }): string =>
  attempt === 1 ? requestId : `${requestId}/${attempt}`;
