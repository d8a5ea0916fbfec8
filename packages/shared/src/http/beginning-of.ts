/** The answers of servers that may be anybody's are read no further than there is use for. */

/** As text; closes what is left of it. */
export async function beginningOf({ body }: Response, bytesMax: number): Promise<string> {
  const reader = body?.getReader();
  const chunks: Uint8Array[] = [];
  for (let length = 0; reader && length < bytesMax; ) {
    const { done, value } = await reader.read();
    if (done) break;
    chunks.push(value);
    length += value.length;
  }
  await reader?.cancel().catch(() => undefined);
  return Buffer.concat(chunks).toString("utf8", 0, bytesMax);
}
