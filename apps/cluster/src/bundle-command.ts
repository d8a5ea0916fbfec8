/**
 * The bundler that `redoubt app` runs: one JSON argument in, one line of JSON out. Problems in the application are a
 * normal result; the exit code is 1 only if the application could not be checked.
 */
import { resolve } from "node:path";
import { bundleApplication } from "./applications/bundle-application.ts";

const { folder, out, version } = JSON.parse(process.argv[2] ?? "{}") as {
  readonly folder?: unknown;
  readonly out?: unknown;
  readonly version?: number;
};
if (typeof folder !== "string" || typeof out !== "string") throw new Error("folder and out expected");
const bundled = await bundleApplication(resolve(folder), resolve(out), version);
const answer = bundled.ok
  ? { ok: true, hash: bundled.value.hash, name: bundled.value.contract.name, version: bundled.value.contract.version }
  : { ok: false, problems: bundled.error };
process.stdout.write(`${JSON.stringify(answer)}\n`);
