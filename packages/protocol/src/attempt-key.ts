/** Names an attempt in maps. Nearly all are first ones, for which no text has to be made, hashed and kept. */
export const attemptKey = ({ requestId, attempt }: { readonly requestId: string; readonly attempt: number }): string =>
  attempt === 1 ? requestId : `${requestId}/${attempt}`;
