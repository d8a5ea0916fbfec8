/** Blanks what the application wrote to the logs before the retention horizon. The lines themselves stay. */
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { defineOperation } from "../../runtime/calls/operation.ts";

/** Takes a time in milliseconds since 1970. */
export const eraseLogs = defineOperation("retention.eraseLogs", z.number(), z.null(), { isRepeatable: true });

const LOG_FILE = /^(execution-server|configuration-manager)-\d+\.log(\.1)?$/;
const TEXT_FIELD = '"text":"';
/** Twice what rotation allows. A compromised server may have written any amount. */
const READ_BYTES_MAX = 32 * 1024 * 1024;

export async function eraseLogTexts(folder: string, before: number): Promise<null> {
  for (const name of await readdir(folder)) if (LOG_FILE.test(name)) await eraseIn(join(folder, name), before);
  return null;
}

/** Writes in place and keeps every length, because the server goes on appending. */
async function eraseIn(path: string, before: number): Promise<void> {
  const file = await open(path, "r+");
  try {
    const bytes = Buffer.alloc(Math.min((await file.stat()).size, READ_BYTES_MAX));
    await file.read(bytes, 0, bytes.length, 0);
    let offset = 0;
    for (const line of bytes.toString("latin1").split("\n")) {
      const start = line.indexOf(TEXT_FIELD) + TEXT_FIELD.length;
      const isOld = start >= TEXT_FIELD.length && Date.parse(/"time":"([^"]{1,40})"/.exec(line)?.[1] ?? "") < before;
      const length = isOld ? endOfString(line, start) - start : 0;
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
