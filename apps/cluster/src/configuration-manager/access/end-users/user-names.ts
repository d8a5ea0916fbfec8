/** Finds the names of the end users who sent quarantined requests. A review goes on without them if the replicas are slow. */
import {
  type ContractJson,
  maskedNames,
  objectContractOf,
  objectName,
  uniqueEntriesOf,
  userOf,
  valueAtPath,
} from "@redoubt/application/internal";
import { isUserId, parseStored, trimOldest } from "@redoubt/shared";
import { setTimeout as sleep } from "node:timers/promises";
import type { History } from "../../application/history/stream-types.ts";
import { userTypesOf } from "./user-types.ts";

const NAME_FIELDS = ["displayName", "fullName", "name", "username", "nickname"];
const NAME_MAX = 80;
const KEPT_MS = 30_000;
const KEPT_MAX = 2_000;
const WAIT_MS = 1_000;

interface UserNamesParts {
  readonly history: Pick<History, "end" | "valuesAt">;
  readonly contract: ContractJson;
  readonly applications: { readonly contracts: readonly ContractJson[] };
}

export class UserNames {
  readonly #parts: UserNamesParts;
  /** By object. */
  readonly #read = new Map<string, { readonly name: Promise<string | null>; readonly until: number }>();

  constructor(parts: UserNamesParts) {
    this.#parts = parts;
  }

  /**
   * By principal.
   * @param named objects that a request names. Those with the user's ID as their last part, such as a membership, are read too.
   */
  async of(principals: readonly string[], named: readonly string[] = []): Promise<Map<string, string>> {
    const users = [...new Set(principals)].flatMap((principal) => {
      const id = userOf(principal);
      return isUserId(id) ? [{ principal, objects: this.#objectsOf(id, named) }] : [];
    });
    const names = new Map<string, string>();
    if (users.length === 0) return names;
    this.#load(users.flatMap(({ objects }) => objects));
    const reading = users.map(async ({ principal, objects }) => {
      const name = (await Promise.all(objects.map((object) => this.#read.get(object)?.name))).find(Boolean);
      if (name) names.set(principal, name);
    });
    await Promise.race([Promise.all(reading), sleep(WAIT_MS, undefined, { ref: false })]);
    return names;
  }

  #objectsOf(id: string, named: readonly string[]): string[] {
    const { contract } = this.#parts;
    const own = userTypesOf(contract).flatMap(({ type, idField }) => (idField ? [] : objectName(type.type, id)));
    const templates = Object.values(contract.operations).flatMap(({ access }) => access.map(({ object }) => object));
    const isOfUser = (object: string): boolean =>
      object.endsWith(`/${id}`) &&
      templates.some((each) => each.endsWith("/{$user}") && each.startsWith(`${object.split("/", 1)}/`));
    return [...own, ...named.filter(isOfUser)];
  }

  #load(objects: readonly string[]): void {
    const now = performance.now();
    const missing = [...new Set(objects)].filter((object) => (this.#read.get(object)?.until ?? 0) <= now);
    if (missing.length === 0) return;
    const { history } = this.#parts;
    const values = history.end().then((end) => history.valuesAt(missing, end));
    for (const object of missing) {
      const name = values.then((found) => this.#nameIn(object, found.get(object)?.bytes)).catch(() => null);
      this.#read.delete(object);
      this.#read.set(object, { name, until: now + KEPT_MS });
    }
    trimOldest(this.#read, KEPT_MAX);
  }

  /** A field that looks like a name, or else a unique one such as an address. Never a masked one. */
  #nameIn(object: string, bytes: string | null | undefined): string | null {
    const { contract, applications } = this.#parts;
    const type = objectContractOf(contract, object);
    const value: unknown = JSON.parse(parseStored(bytes ?? "null").text);
    const unique = type ? uniqueEntriesOf(type).flatMap(({ fields }) => (fields.length === 1 ? fields : [])) : [];
    const masked = maskedNames(applications.contracts);
    const name = [...NAME_FIELDS, ...unique]
      .filter((field) => !field.split(".").some((part) => masked.has(part)))
      .map((field) => valueAtPath(value, field))
      .find((each) => typeof each === "string" && each.trim() !== "");
    return typeof name === "string" ? name.slice(0, NAME_MAX) : null;
  }
}
