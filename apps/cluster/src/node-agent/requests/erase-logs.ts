/** Blanks what the application wrote to the logs, for retention or an erasure. The lines themselves stay. */
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { isDryRunId, type RequestId } from "@redoubt/shared";
import { z } from "zod";
import { defineOperation } from "../../runtime/calls/operation.ts";

export const LOG_REQUESTS_MAX = 5_000;

const erasureSchema = z.object({
  /** Milliseconds since 1970. */
  before: z.number().optional(),
  requestIds: z.array(z.string()).max(LOG_REQUESTS_MAX).optional(),
  /** Of the mails that a development cluster prints, in lower case. */
  recipients: z.array(z.string()).max(LOG_REQUESTS_MAX).optional(),
});
export type LogErasure = z.infer<typeof erasureSchema>;

export const eraseLogs = defineOperation("retention.eraseLogs", erasureSchema, z.null(), { isRepeatable: true });

const LOG_FILE = /^(execution-server|configuration-manager)-\d+\.log(\.1)?$/;
const TEXT_FIELD = '"text":"';
/** Twice what rotation allows. A compromised server may have written any amount. */
const READ_BYTES_MAX = 32 * 1024 * 1024;

export async function eraseLogTexts(folder: string, erasure: LogErasure): Promise<null> {
  const { before = 0 } = erasure;
  const [requestIds, recipients] = [new Set(erasure.requestIds), new Set(erasure.recipients)];
  // Dry runs repeat and mix the inputs of any callers under IDs of their own, so the output of all of them goes.
  const isOfRequest = (id: string): boolean =>
    requestIds.has(id) || (requestIds.size > 0 && isDryRunId(id as RequestId));
  const isErased = (line: string): boolean =>
    Date.parse(/"time":"([^"]{1,40})"/.exec(line)?.[1] ?? "") < before ||
    isOfRequest(/"requestId":"(\w{64})"/.exec(line)?.[1] ?? "") ||
    recipients.has(
      /"text":"To: ([^\\"]{1,254})/.exec(Buffer.from(line, "latin1").toString())?.[1]?.toLowerCase() ?? "",
    );
  for (const name of await readdir(folder)) if (LOG_FILE.test(name)) await eraseIn(join(folder, name), isErased);
  return null;
}

/** Writes in place and keeps every length, because the server goes on appending. */
async function eraseIn(path: string, isErased: (line: string) => boolean): Promise<void> {
  const file = await open(path, "r+");
  try {
    const bytes = Buffer.alloc(Math.min((await file.stat()).size, READ_BYTES_MAX));
    await file.read(bytes, 0, bytes.length, 0);
    let offset = 0;
    for (const line of bytes.toString("latin1").split("\n")) {
      const start = line.indexOf(TEXT_FIELD) + TEXT_FIELD.length;
      const length = start >= TEXT_FIELD.length && isErased(line) ? endOfString(line, start) - start : 0;
      if (length > 0) await file.write(`"${" ".repeat(length)}`, offset + start, "latin1");
      offset += line.length + 1;
    }
  } finally {
    await file.close();
  }
}

/** The position of the closing quote of a JSON string, or of the line's last character. */
function endOfString(line: string, start: number): number {
  let at = start;
  while (at < line.length && line[at] !== '"') at += line[at] === "\\" ? 2 : 1;
  return Math.min(at, line.length - 1);
}
