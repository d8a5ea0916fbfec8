/** Reads only the first bytes of a response, because an untrusted server may send any amount. */

/** Returns the first bytes as a string and cancels the rest of the body. */
export async function beginningOf({ body }: Response, bytesMax: number): Promise<string> {
  const reader = body?.getReader();
  const chunks: Uint8Array[] = [];
  for (let length = 0; reader && length < bytesMax;) {
    const { done, value } = await reader.read();
    if (done) break;
    chunks.push(value);
    length += value.length;
  }
  await reader?.cancel().catch(() => undefined);
  return Buffer.concat(chunks).toString("utf8", 0, bytesMax);
}
