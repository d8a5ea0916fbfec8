/**
 * Creates the client `default` at the first start, so that the service can be tried at once. Its key is stored in
 * `secrets/`.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { administer } from "./administration.ts";

const NAME = "default";

const keyFile = (data: string): string => join(resolve(data), "secrets", "client-key");

function keepKey(data: string, key: string): void {
  const file = keyFile(data);
  writeFileSync(`${file}.tmp`, `${key}\n`, { mode: 0o600, flush: true });
  renameSync(`${file}.tmp`, file);
}

/** Names cannot be reused, and a start that crashed before saving the key has used one up. */
function unusedName(names: ReadonlySet<string>): string {
  let name = NAME;
  for (let number = 2; names.has(name); number++) name = `${NAME}-${number}`;
  return name;
}

/** The same at every start. */
export async function defaultClientKey(data: string): Promise<string> {
  const file = keyFile(data);
  const kept = existsSync(file) ? readFileSync(file, "utf8").trim() : "";
  if (kept !== "") return kept;
  const { key } = await administer(data, async ({ clients }) => {
    const names = new Set((await clients.list.query()).map(({ client }) => client));
    return clients.add.mutate({ client: unusedName(names) });
  });
  keepKey(data, key);
  return key;
}
