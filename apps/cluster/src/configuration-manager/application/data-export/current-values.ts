/** Converts stored values to a version's schemas. Upgrades are application code, so they run in a confined process. */
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type ObjectContract, projected } from "@redoubt/application";
import { parseStored } from "@redoubt/shared";
import { APPLICATION_ENVIRONMENT } from "../../../env.ts";
import { nodePermissionFlags } from "../../../runtime/permission-flags.ts";
import { AdministrationError } from "../../api/actor.ts";

const UPGRADE = `
let input = "";
for await (const chunk of process.stdin.setEncoding("utf8")) input += chunk;
const { code, type, version, old } = JSON.parse(input);
const { upgrades } = await import("data:text/javascript;base64," + code);
const values = old.map(({ from, value }) => {
  while (from < version) value = JSON.parse(JSON.stringify(upgrades[type][++from](value)));
  return value;
});
process.stdout.write("\\n" + JSON.stringify(values) + "\\n", () => process.exit(0));
`;

interface OldValue {
  readonly object: string;
  readonly from: number;
  readonly value: unknown;
}

/** By object, in the order of `stored`, without deleted objects. `bundle` is the folder of the version. */
export async function currentValues(
  bundle: string,
  type: ObjectContract,
  stored: readonly (readonly [object: string, bytes: string])[],
): Promise<Map<string, unknown>> {
  const values = new Map<string, unknown>();
  const old: OldValue[] = [];
  for (const [object, bytes] of stored) {
    const { schemaVersion, text } = parseStored(bytes);
    const value: unknown = JSON.parse(text);
    if (value === null) continue;
    values.set(object, schemaVersion > type.version ? projected(type.schema, value) : value);
    if (schemaVersion < type.version) old.push({ object, from: schemaVersion, value });
  }
  const upgraded = old.length === 0 ? [] : await upgrade(bundle, type, old);
  for (const [at, { object }] of old.entries()) values.set(object, upgraded[at]);
  return values;
}

async function upgrade(
  bundle: string,
  { type, version }: ObjectContract,
  old: readonly OldValue[],
): Promise<unknown[]> {
  const options = { cwd: bundle, env: APPLICATION_ENVIRONMENT, timeout: 30_000, maxBuffer: 256 * 2 ** 20 };
  const flags = [...nodePermissionFlags(bundle), "--input-type=module", "--eval", UPGRADE];
  const code = await readFile(join(bundle, "acceptance.mjs"), "base64");
  const running = promisify(execFile)(process.execPath, flags, options);
  running.child.stdin?.on("error", () => undefined).end(JSON.stringify({ code, type, version, old }));
  try {
    return JSON.parse((await running).stdout.trimEnd().split("\n").at(-1) ?? "") as unknown[];
  } catch {
    const range = `${old[0]?.object} to ${old.at(-1)?.object}`;
    throw new AdministrationError("refused", `The upgrade of ${type} in acceptance.ts fails on one of ${range}.`);
  }
}
