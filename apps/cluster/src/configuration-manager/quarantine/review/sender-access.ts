/** Finds the quarantined requests whose senders have lost the access with which they sent them. */
import {
  type ContractJson,
  CREDENTIAL,
  isDisabled,
  objectName,
  operationOf,
  userOf,
  valueAtPath,
  withoutFingerprint,
} from "@redoubt/application/internal";
import type { QuarantineBrief } from "@redoubt/database";
import { isAllowedToCall, isEndUser, parseStored } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { RevokedRequest } from "./types.ts";

interface HistoryValue {
  readonly number: number;
  readonly bytes: string | null;
}

/** The part of the verified history that credentials are read from. */
interface History {
  end(): Promise<string>;
  cursorAt(time: number): Promise<string>;
  valuesAt(objects: readonly string[], cursor: string): Promise<Map<string, HistoryValue>>;
}

export interface SenderAccessParts extends BaseParts<"database"> {
  readonly clients: { keyRevokedAt(client: string): number | undefined };
  readonly applications: { readonly current: string; contractOf(version: string): ContractJson };
  readonly history: History;
}

type Sent = Pick<QuarantineBrief, "requestId" | "client" | "operation" | "at">;

/** In the order of `requests`. It fails if the answer cannot be read. */
export async function revokedAmong(parts: SenderAccessParts, requests: readonly Sent[]): Promise<RevokedRequest[]> {
  if (requests.length === 0) return [];
  const { database, clients, applications, history } = parts;
  const contract = applications.contractOf(applications.current);
  const [keys, ofAccounts] = await Promise.all([
    database.answering((store) => store.clients.list()),
    accountCauses(history, requests),
  ]);
  const causeOf = (id: string, { requestId, operation, at }: Sent): string | undefined => {
    const key = keys.find((each) => each.id === id);
    // Schedules and providers' webhooks have neither a key nor an account.
    if (!key && !isEndUser(id)) return undefined;
    if (key?.revokedAt) return "its key was revoked";
    if (at.getTime() <= (clients.keyRevokedAt(id) ?? -1)) return "the key that it used was revoked and replaced";
    const allow = operationOf(contract, operation)?.allow;
    const mayCall = !allow || isAllowedToCall(allow, { id, roles: key?.roles ?? [] }, Boolean(contract.users));
    return ofAccounts.get(requestId) ?? (mayCall ? undefined : `it may no longer call ${operation}`);
  };
  return requests.flatMap((request) => {
    const client = request.client ?? "";
    const cause = causeOf(client, request);
    return cause === undefined ? [] : [{ requestId: request.requestId, client, cause }];
  });
}

/** By request ID. */
async function accountCauses(history: History, requests: readonly Sent[]): Promise<Map<string, string>> {
  const causes = new Map<string, string>();
  const ofUsers = requests.flatMap(({ requestId, client, at }) => {
    const user = userOf(client ?? "");
    return user ? [{ requestId, user, at: at.getTime(), object: objectName(CREDENTIAL, user) }] : [];
  });
  if (ofUsers.length === 0) return causes;
  const objects = [...new Set(ofUsers.map(({ object }) => object))];
  const current = await history.valuesAt(objects, await history.end());
  // Few credentials have changed since the oldest request, and only those are read for each request.
  const oldest = await valuesBefore(history, objects, Math.min(...ofUsers.map(({ at }) => at)));
  for (const { requestId, user, at, object } of ofUsers) {
    const now = current.get(object);
    const verifier = verifierOf(now);
    if (isDisabled(verifier)) causes.set(requestId, "the account was disabled");
    // A user of an identity provider has a credential only while disabled.
    else if (user.startsWith("oidc~")) continue;
    else if (!now || verifier === undefined) causes.set(requestId, "the account was deleted");
    else if (now.number > 1 && now.number !== oldest.get(object)?.number) {
      const then = (await valuesBefore(history, [object], at)).get(object);
      if (then && hasRevokedTokens(then, now))
        causes.set(requestId, "its login was revoked by a new password or a logout everywhere");
    }
  }
  return causes;
}

/** Empty if retention has dropped that time. */
async function valuesBefore(
  history: History,
  objects: readonly string[],
  time: number,
): Promise<Map<string, HistoryValue>> {
  try {
    return await history.valuesAt(objects, await history.cursorAt(time));
  } catch (error) {
    if (error instanceof AdministrationError && error.code !== "unavailable") return new Map();
    throw error;
  }
}

function verifierOf(stored: HistoryValue | undefined): string | undefined {
  const verifier = valueAtPath(JSON.parse(parseStored(stored?.bytes ?? "null").text), "verifier");
  return typeof verifier === "string" ? verifier : undefined;
}

const fingerprintIn = (verifier: string): string => verifier.slice(withoutFingerprint(verifier).length);

/** Every change of a verifier revokes the tokens, except a stronger hash, which records the fingerprint that they have. */
function hasRevokedTokens(then: HistoryValue, now: HistoryValue): boolean {
  const [before, after = ""] = [verifierOf(then), verifierOf(now)];
  // The masters may verify a registration just after the user's first request. Any later version then counts.
  if (before === undefined) return true;
  if (before === after) return false;
  if (fingerprintIn(before) !== "") return fingerprintIn(before) !== fingerprintIn(after);
  const isRehash =
    now.number === then.number + 1 && fingerprintIn(after) !== "" && withoutFingerprint(after) !== before;
  return !isRehash;
}
