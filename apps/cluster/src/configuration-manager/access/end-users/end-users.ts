/** Finds end users for support staff, and logs them out. A search reads a few objects by name, and never scans. */
import {
  type ContractJson,
  CREDENTIAL,
  isDisabled,
  objectName,
  uniqueEntriesOf,
  userOf,
  valueAtPath,
} from "@redoubt/application/internal";
import {
  isAbsent,
  isEndUser,
  isErased,
  isUserId,
  LOGOUT_OPERATION,
  parseStored,
  type RequestId,
  userPrincipal,
} from "@redoubt/shared";
import { AdministrationError, UnconfirmedOrder } from "../../api/actor.ts";
import { cursorAfterSlot, cursorOf } from "../../application/history/cursor.ts";
import type { History } from "../../application/history/stream-types.ts";
import { describeReply, type SystemRequests } from "../../effects/system-requests.ts";
import type { StateLink } from "../../links/state-link.ts";
import type { Blocks } from "../../quarantine/blocks/blocks.ts";
import { sanctionsOf } from "./sanctions.ts";
import type { EndUser } from "./types.ts";
import { holdersOf, spellingsOf, type UserType, userTypesOf } from "./user-types.ts";

const REFERENCE = /^([0-9a-f]{64})\.?$/;
const OF_IDENTITY_PROVIDER = /^oidc~[\w-]{32}$/;
const QUARANTINED_READ = 100;

export interface EndUserParts {
  readonly contract: () => ContractJson;
  readonly history: Pick<History, "end" | "valuesAt" | "read">;
  readonly state: Pick<StateLink, "objectVersions">;
  readonly blocks: Pick<Blocks, "of">;
  readonly requests: { show(requestId: RequestId): Promise<{ readonly client: string }> };
  /** The newest entries of a principal in L1. */
  readonly quarantined: (principal: string, limit: number) => Promise<readonly Readonly<Record<string, unknown>>[]>;
  readonly request: SystemRequests["request"];
}

interface Match extends Pick<EndUser, "principal" | "foundBy"> {
  readonly object?: string;
}

export class EndUsers {
  readonly #parts: EndUserParts;

  constructor(parts: EndUserParts) {
    this.#parts = parts;
  }

  /** What a search can use besides IDs and references. */
  get searchable(): { hasUsers: boolean; fields: string[] } {
    const contract = this.#parts.contract();
    const fields = userTypesOf(contract).flatMap(({ type, idField }) => [
      ...(idField === undefined ? [] : [keyFieldOf(type)]),
      ...uniqueEntriesOf(type).map((each) => each.fields.join(", ")),
    ]);
    return { hasUsers: Boolean(contract.users), fields: [...new Set(fields)] };
  }

  /** Several users match if one's name is another's address or ID, so none of them is preferred. */
  async find(text: string): Promise<EndUser[]> {
    const contract = this.#parts.contract();
    if (!contract.users) throw new AdministrationError("refused", "This application has no end users.");
    const types = userTypesOf(contract);
    const matches: Match[] = isEndUser(text)
      ? [{ principal: text, foundBy: "ID" }]
      : [
          ...(await this.#byReference(text)),
          ...(await Promise.all(types.map((type) => this.#byFields(type, text)))).flat(),
          ...(isUserId(text) ? [{ principal: userPrincipal(text), foundBy: "ID" }] : []),
        ];
    const distinct = matches.filter((match) => matches.find((each) => each.principal === match.principal) === match);
    const users = await Promise.all(distinct.map((match) => this.#describe(match, types)));
    return users.filter(
      ({ foundBy, login, objects, sanctions }) =>
        foundBy !== "ID" || login !== "none" || objects.length + sanctions.length > 0,
    );
  }

  /** Resolves once the regulator has read the revocation back. */
  async logOut(id: string): Promise<void> {
    const refuse = (message: string) => new AdministrationError("refused", message);
    if (OF_IDENTITY_PROVIDER.test(id))
      throw refuse("This user's tokens come from the identity provider. Revoke them there, or block the user.");
    if ((await this.#read([objectName(CREDENTIAL, id)])).size === 0)
      throw new AdministrationError("not-found", "user: no account has this ID.", "user");
    const reply = await this.#parts.request({ principal: userPrincipal(id), operation: LOGOUT_OPERATION, input: {} });
    if (reply?.status !== 200) throw new UnconfirmedOrder(`The user may still be logged in: ${describeReply(reply)}`);
  }

  async #byReference(text: string): Promise<Match[]> {
    const [, requestId] = REFERENCE.exec(text.toLowerCase()) ?? [];
    if (requestId === undefined) return [];
    const request = await this.#parts.requests.show(requestId as RequestId).catch((error: unknown) => {
      if (error instanceof AdministrationError && error.code === "not-found") return undefined;
      throw error;
    });
    if (!request) return [];
    if (isEndUser(request.client)) return [{ principal: request.client, foundBy: "reference" }];
    throw new AdministrationError(
      "not-found",
      `This reference is a request of the client ${request.client}. If an end user got it, look for their address in the block list.`,
    );
  }

  /** A deleted account is found until its values are erased, so that somebody who asks for that can be helped. */
  async #byFields({ type, idField }: UserType, text: string): Promise<Match[]> {
    const fieldsByObject = new Map<string, string>();
    const former = new Set<string>();
    if (idField !== undefined)
      for (const key of spellingsOf(text)) fieldsByObject.set(objectName(type.type, key), keyFieldOf(type));
    for (const entry of uniqueEntriesOf(type)) {
      const { values, deleted } = await this.#readLast(holdersOf(type, entry, text));
      for (const [holder, key] of values) {
        const object = `${type.type}/${String(key)}`;
        if (deleted.has(holder) && fieldsByObject.has(object)) continue;
        fieldsByObject.set(object, entry.fields.join(", "));
        if (deleted.has(holder)) former.add(object);
        else former.delete(object);
      }
    }
    const { values, deleted } = await this.#readLast([...fieldsByObject.keys()]);
    return [...fieldsByObject].flatMap(([object, foundBy]): Match[] => {
      const id = idField === undefined ? object.slice(type.type.length + 1) : valueAtPath(values.get(object), idField);
      if (!values.has(object) || !isUserId(id)) return [];
      if (deleted.has(object)) return [{ principal: userPrincipal(id), foundBy: `former ${foundBy}` }];
      return former.has(object) ? [] : [{ principal: userPrincipal(id), foundBy, object }];
    });
  }

  /** For a deleted object, the value that it had last, unless that is erased or dropped. */
  async #readLast(objects: readonly string[]): Promise<{ values: Map<string, unknown>; deleted: Set<string> }> {
    const deleted = new Set<string>();
    const values = await this.#read(objects, deleted);
    for (const object of deleted) {
      const bytes = (await this.#bytesBeforeDeletion(object).catch(unlessDropped)) ?? null;
      if (bytes !== null && !isAbsent(bytes) && !isErased(bytes))
        values.set(object, JSON.parse(parseStored(bytes).text));
    }
    return { values, deleted };
  }

  /** One slot may have both written and deleted it, so the change itself is read. */
  async #bytesBeforeDeletion(object: string): Promise<string | null | undefined> {
    const { history, state } = this.#parts;
    const [deletion] = (await state.objectVersions(object, 1))?.versions ?? [];
    if (!deletion) return undefined;
    const range = { from: cursorOf(deletion.slot, 0), to: cursorAfterSlot(deletion.slot), withoutReads: true };
    for await (const { changes } of history.read({ ...range, job: "A look-up", objects: (name) => name === object })) {
      const write = changes.flatMap(({ writes }) => writes).find(({ number }) => number === deletion.number);
      if (write) return write.before;
    }
    return undefined;
  }

  async #describe({ principal, foundBy, object }: Match, types: readonly UserType[]): Promise<EndUser> {
    const id = userOf(principal) ?? "";
    const credential = objectName(CREDENTIAL, id);
    const own = types.flatMap(({ type, idField }) => (idField === undefined ? [objectName(type.type, id)] : []));
    const deleted = new Set<string>();
    const [stored, blocks, quarantined] = await Promise.all([
      this.#read(isUserId(id) ? [credential, ...own] : [], deleted),
      this.#parts.blocks.of(principal),
      this.#parts.quarantined(principal, QUARANTINED_READ),
    ]);
    const withCredential = isDisabled(String(valueAtPath(stored.get(credential), "verifier")))
      ? "disabled"
      : "password";
    const withoutAccount = deleted.has(credential) ? "deleted" : "none";
    const withoutPassword = OF_IDENTITY_PROVIDER.test(id) ? "identity-provider" : withoutAccount;
    return {
      principal,
      foundBy,
      login: stored.has(credential) ? withCredential : withoutPassword,
      objects: [...new Set([...(object ? [object] : []), ...own.filter((name) => stored.has(name))])],
      sanctions: sanctionsOf(principal, blocks, quarantined),
    };
  }

  /** The verified values of those objects that exist. Those that once did are added to `deleted`. */
  async #read(objects: readonly string[], deleted?: Set<string>): Promise<Map<string, unknown>> {
    if (objects.length === 0) return new Map();
    const { history } = this.#parts;
    const stored = [...(await history.valuesAt(objects, await history.end()))];
    for (const [name, { bytes }] of stored) if (bytes !== null && isAbsent(bytes)) deleted?.add(name);
    const values = stored.map(([name, { bytes }]) => [name, JSON.parse(parseStored(bytes ?? "null").text)] as const);
    return new Map(values.filter(([, value]) => value !== null));
  }
}

function unlessDropped(error: unknown): undefined {
  if (!(error instanceof AdministrationError) || error.code !== "refused") throw error;
}

const keyFieldOf = ({ key }: UserType["type"]): string => key.replace(/[{}]/g, "");
