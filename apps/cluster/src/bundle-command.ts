/**
 * The bundler that `redoubt app` runs: one JSON argument in, one line of JSON out. Problems in the application are a
 * normal result; the exit code is 1 only if the application could not be checked. `redoubt dev` keeps it running, and
 * exchanges the same as messages, one at a time.
 */
import { resolve } from "node:path";
import { requiredEdits, withoutSecondCheck } from "@redoubt/application/internal";
import { bundleApplication } from "./applications/bundle-application.ts";
import { keepSteps } from "./applications/kept-steps.ts";
import { InvalidBundle, packBundle } from "./applications/packed-bundle.ts";

interface Request {
  readonly folder?: unknown;
  readonly out?: unknown;
  readonly version?: number;
  /** Also return the bundle as `content`, in the form in which it is uploaded. */
  readonly pack?: boolean;
}

async function answer({ folder, out, version, pack }: Request): Promise<object> {
  if (typeof folder !== "string" || typeof out !== "string") throw new Error("folder and out expected");
  const bundled = await bundleApplication(resolve(folder), resolve(out), version);
  if (!bundled.ok) return { ok: false, problems: bundled.error };
  const { hash, contract, directory } = bundled.value;
  const made = { ok: true, hash, name: contract.name, version: contract.version };
  try {
    if (!pack) return made;
    const content = (await packBundle(directory)).toString("base64");
    return { ...made, edits: requiredEdits(contract), unchecked: withoutSecondCheck(contract), content };
  } catch (error) {
    if (!(error instanceof InvalidBundle)) throw error;
    return { ok: false, problems: [{ where: "bundle", field: "", message: error.message }] };
  }
}

if (process.send) {
  keepSteps();
  process.on("message", async (request: Request) => process.send?.(await answer(request)));
  process.on("disconnect", () => process.exit(0));
} else process.stdout.write(`${JSON.stringify(await answer(JSON.parse(process.argv[2] ?? "{}") as Request))}\n`);
