/** Converts stored values to a version's schemas. Upgrades and predicates are application code, so they run in a confined process. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type ContractJson,
  type ObjectContract,
  projected,
  violatedBy,
  withoutUnknownFields,
} from "@redoubt/application";
import { parseStored } from "@redoubt/shared";
import { APPLICATION_ENVIRONMENT } from "../../../env.ts";
import { nodePermissionFlags } from "../../../runtime/permission-flags.ts";
import { AdministrationError } from "../../api/actor.ts";

const ANSWER_MS = 30_000;
const UPGRADE = `
let upgrades, tests;
const holds = (test, value) => { try { return test(structuredClone(value)) === true; } catch { return false; } };
process.on("disconnect", () => process.exit(0)).on("message", async ({ code, type, version, old, checks }) => {
  if (code) ({ upgrades, default: tests } = await import("data:text/javascript;base64," + code));
  const results = old.map(({ from, value }) => {
    try {
      while (from < version) value = JSON.parse(JSON.stringify(upgrades[type][++from](value)));
      return { value, violated: checks ? Object.entries(tests.$invariants[type]).find(([, test]) => !holds(test, value))?.[0] : undefined };
    } catch {
      return {};
    }
  });
  process.send({ results, source: Object.values(upgrades?.[type] ?? {}).join("\\n") });
});
`;

interface Versioned {
  readonly from: number;
  readonly value: unknown;
}

interface Answer {
  readonly results: readonly { readonly value?: unknown; readonly violated?: string }[];
  readonly source: string;
}

type Stored = readonly (readonly [object: string, bytes: string])[];

/** Takes one call at a time. Its process starts when an upgrade is first needed, and runs until `close`. */
export class Upgrader {
  readonly #bundle: string;
  readonly #closing = new AbortController();
  #child: ChildProcess | undefined;

  /** @param bundle the folder of the version */
  constructor(bundle: string) {
    this.#bundle = bundle;
  }

  /** The values as this version reads them; undefined where an upgrade throws. */
  async read(type: ObjectContract, values: readonly Versioned[]): Promise<unknown[]> {
    const old = values.filter(({ from }) => from < type.version);
    const results = old.length === 0 ? [] : (await this.#ask(type, old)).results;
    let next = 0;
    return values.map(({ from, value }) => {
      if (from < type.version) return results[next++]?.value;
      return from > type.version ? projected(type.schema, value) : value;
    });
  }

  /** By object, in the order of `stored`, without deleted objects. */
  async currentValues(type: ObjectContract, stored: Stored): Promise<Map<string, unknown>> {
    const present = stored.flatMap(([object, bytes]) => {
      const { schemaVersion: from, text } = parseStored(bytes);
      const value: unknown = JSON.parse(text);
      return value === null ? [] : { object, from, value };
    });
    const values = await this.read(type, present);
    const failed = present[values.indexOf(undefined)];
    if (failed)
      throw new AdministrationError(
        "refused",
        `The upgrade of ${type.type} in acceptance.ts fails on ${failed.object}.`,
      );
    return new Map(present.map(({ object }, at) => [object, withoutUnknownFields(type.schema, values[at])]));
  }

  /** The first of these objects whose value violates an invariant by itself, with the invariant's name. */
  async violation(
    contract: ContractJson,
    type: ObjectContract,
    stored: Stored,
  ): Promise<{ readonly object: string; readonly name: string } | undefined> {
    const values = [...(await this.currentValues(type, stored))];
    const current = values.map(([, value]) => ({ from: type.version, value }));
    const results = type.predicates && values.length > 0 ? (await this.#ask(type, current, true)).results : [];
    for (const [at, [object, value]] of values.entries()) {
      const name = results[at]?.violated ?? violatedBy({ contract }, object, value);
      if (name !== undefined) return { object, name };
    }
    return undefined;
  }

  /** The text of the type's upgrade functions. */
  async sourceOf(type: ObjectContract): Promise<string> {
    return type.version === 1 ? "" : (await this.#ask(type, [])).source;
  }

  close(): void {
    this.#closing.abort();
    this.#child?.kill("SIGKILL");
  }

  async #ask({ type, version }: ObjectContract, old: readonly Versioned[], checks = false): Promise<Answer> {
    const { signal } = this.#closing;
    const timeout = setTimeout(() => this.close(), ANSWER_MS);
    try {
      const code = this.#child ? undefined : await readFile(join(this.#bundle, "acceptance.mjs"), "base64");
      signal.throwIfAborted();
      this.#child ??= this.#start();
      this.#child.send({ code, type, version, old, checks });
      return (await once(this.#child, "message", { signal }))[0] as Answer;
    } catch {
      const text = `${checks ? "An invariant" : "The upgrade"} of ${type} in acceptance.ts could not be loaded, crashed, or took over ${ANSWER_MS / 1_000} s.`;
      throw new AdministrationError("refused", text);
    } finally {
      clearTimeout(timeout);
    }
  }

  #start(): ChildProcess {
    const flags = [...nodePermissionFlags(this.#bundle), "--input-type=module", "--eval", UPGRADE];
    const child = spawn(process.execPath, flags, {
      cwd: this.#bundle,
      env: APPLICATION_ENVIRONMENT,
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    return child.on("error", () => this.#closing.abort()).on("exit", () => this.#closing.abort());
  }
}

/** {@link Upgrader.currentValues} for a single use. */
export function currentValues(bundle: string, type: ObjectContract, stored: Stored): Promise<Map<string, unknown>> {
  const upgrader = new Upgrader(bundle);
  return upgrader.currentValues(type, stored).finally(() => upgrader.close());
}
