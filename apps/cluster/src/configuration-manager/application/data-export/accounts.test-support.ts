/** Versions of an application with one type, and its stored objects. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ContractDefinition, type ContractJson, compileContract, StoredData } from "@redoubt/application/internal";
import { z } from "zod";
import type { ExportParts } from "./exports.ts";

type Account = Omit<ContractDefinition["objects"][string], "key">;
type Access = ContractDefinition["operations"][string]["access"];

export async function* pagesOf(stored: ReadonlyMap<string, string | null>, prefix: string, after = "") {
  const names = [...stored.keys()].filter((name) => name.startsWith(prefix) && name > after).sort();
  while (names.length > 0) yield names.splice(0, 256).map((name) => [name, stored.get(name) ?? null] as const);
}

export class Accounts {
  readonly bundles: string;
  readonly stored = new Map<string, string>();
  holds = 0;
  #versions = 0;
  readonly #snapshots: Map<string, string>[] = [];

  constructor(bundles: string) {
    this.bundles = bundles;
  }

  readonly history: ExportParts["history"] = {
    end: async () => `${this.#snapshots.push(new Map(this.stored))}.0`,
    hold: () => {
      this.holds++;
      return () => void this.holds--;
    },
    valuesAt: async (names, cursor) => {
      const snapshot = this.#snapshots[Number(cursor) - 1];
      return new Map(names.map((name) => [name, { number: 1, bytes: snapshot?.get(name) ?? null }]));
    },
    pagesAt: (prefix, cursor, after) => pagesOf(this.#snapshots[Number(cursor) - 1] ?? new Map(), prefix, after),
  };

  /** @param steps the fields that each upgrade sets, as source text over `old` */
  version(account: Account, steps: readonly string[] = [], access: Access = []) {
    const version = ++this.#versions;
    const objects = { account: { ...account, key: "{id}", version: steps.length + 1 } };
    const ping = { title: "Ping", readOnly: true, input: z.object({}), output: z.null(), access };
    const compiled = compileContract({ name: "bank", title: "Bank", version, objects, operations: { ping } });
    if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
    const hash = `version-${version}`;
    const upgrades = steps.map((fields, at) => `${at + 2}: (old) => ({ ...old, ${fields} })`);
    mkdirSync(join(this.bundles, hash));
    writeFileSync(join(this.bundles, hash, "acceptance.mjs"), `export const upgrades = { account: { ${upgrades} } };`);
    return { hash, contract: compiled.value };
  }

  /** With index maintenance. */
  write(contract: ContractJson, object: string, value: string): void {
    const own = [{ object, value }];
    const derived = new StoredData(contract).deriveIndexWrites(own, (name) => this.stored.get(name) ?? null);
    if (derived.kind === "failed") throw new Error(derived.detail);
    for (const write of [...own, ...derived.writes]) this.stored.set(write.object, write.value);
  }
}
