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
} from "@redoubt/application/internal";
import { parseStored } from "@redoubt/shared";
import { APPLICATION_ENVIRONMENT } from "../../../env.ts";
import { nodePermissionFlags } from "../../../runtime/permission-flags.ts";
import { AdministrationError } from "../../api/actor.ts";

const ANSWER_MS = 30_000;
const UPGRADE = `
let upgrades, tests;
const holds = (test, value) => { try { return test(structuredClone(value)) === true; } catch { return false; } };
const countsIn = (name, check) => {
  const { kind, inner, types } = check?.[Symbol.for("redoubt.check")] ?? {};
  if (kind === "all") return inner.flatMap((each) => countsIn(name, each));
  return kind === "counts" ? [{ name, rows: types[0], holders: types[1], in: inner[0], field: inner[1], amount: inner[2] }] : [];
};
const total = (amounts) => String([amounts].flat().reduce((sum, each) => sum + BigInt(each), 0n));
process.on("disconnect", () => process.exit(0)).on("message", async ({ code, type, version, old, checks, counter }) => {
  if (code) ({ upgrades, default: tests } = await import("data:text/javascript;base64," + code));
  const counters = Object.entries(tests?.$across ?? {}).flatMap(([name, check]) => countsIn(name, check));
  const results = old.map(({ from, value }) => {
    try {
      if (counter !== undefined) return { value: total(counters[counter].amount(value)) };
      while (from < version) value = JSON.parse(JSON.stringify(upgrades[type][++from](value)));
      return { value, violated: checks ? Object.entries(tests.$invariants[type]).find(([, test]) => !holds(test, value))?.[0] : undefined };
    } catch {
      return {};
    }
  });
  process.send({ results, counters: counters.map((each, at) => ({ ...each, at, amount: !!each.amount })), source: Object.values(upgrades?.[type] ?? {}).join("\\n") });
});
`;

interface Versioned {
  readonly from: number;
  readonly value: unknown;
}

interface Answer {
  readonly results: readonly { readonly value?: unknown; readonly violated?: string }[];
  readonly source: string;
  readonly counters: readonly Counter[];
}

/** A `counts()` among the invariants across objects. */
export interface Counter {
  readonly name: string;
  /** Its position among them. */
  readonly at: number;
  /** The types of what is counted, and of what has the counter. */
  readonly rows: string;
  readonly holders: string;
  readonly in: string;
  readonly field: string;
  /** A function says what each row adds. */
  readonly amount: boolean;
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
    const results =
      type.predicates && values.length > 0 ? (await this.#ask(type, current, { checks: true })).results : [];
    for (const [at, [object, value]] of values.entries()) {
      const name = results[at]?.violated ?? violatedBy({ contract }, object, value);
      if (name !== undefined) return { object, name };
    }
    return undefined;
  }

  async counters({ across, objects }: ContractJson): Promise<readonly Counter[]> {
    const [type] = Object.values(objects);
    return across && type ? (await this.#ask(type, [])).counters : [];
  }

  /** What each of these rows adds to its counter; undefined where that cannot be computed. */
  async amounts(counter: Counter, type: ObjectContract, rows: readonly unknown[]): Promise<(bigint | undefined)[]> {
    if (!counter.amount || rows.length === 0) return rows.map(() => 1n);
    const current = rows.map((value) => ({ from: type.version, value }));
    const { results } = await this.#ask(type, current, { checks: true, counter: counter.at });
    return results.map(({ value }) => (typeof value === "string" ? BigInt(value) : undefined));
  }

  /** The text of the type's upgrade functions. */
  async sourceOf(type: ObjectContract): Promise<string> {
    return type.version === 1 ? "" : (await this.#ask(type, [])).source;
  }

  close(): void {
    this.#closing.abort();
    this.#child?.kill("SIGKILL");
  }

  async #ask(
    { type, version }: ObjectContract,
    old: readonly Versioned[],
    { checks, counter }: { checks?: true; counter?: number } = {},
  ): Promise<Answer> {
    const { signal } = this.#closing;
    const timeout = setTimeout(() => this.close(), ANSWER_MS);
    try {
      const code = this.#child ? undefined : await readFile(join(this.#bundle, "acceptance.mjs"), "base64");
      signal.throwIfAborted();
      this.#child ??= this.#start();
      this.#child.send({ code, type, version, old, checks, counter });
      return (await once(this.#child, "message", { signal }))[0] as Answer;
    } catch {
      const text = `${checks ? "An invariant" : "The upgrade"} of ${type} in acceptance.ts could not be loaded, crashed, or took over ${ANSWER_MS / 1_000} s.`;
      throw new AdministrationError("refused", text);
    } finally {
      clearTimeout(timeout);
    }
  }

  #start(): ChildProcess {
    const flags = [...nodePermissionFlags([this.#bundle]), "--input-type=module", "--eval", UPGRADE];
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
