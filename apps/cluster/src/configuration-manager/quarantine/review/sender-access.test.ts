import { expect, test } from "vitest";
import { AdministrationError } from "../../api/actor.ts";
import { revokedAmong } from "./sender-access.ts";

const contract = { users: {}, operations: { pay: { allow: ["user", "cashier"] } } };
const keys = [
  { id: "shop", roles: ["cashier"], revokedAt: null },
  { id: "stolen", roles: ["cashier"], revokedAt: new Date() },
  { id: "rotated-before", roles: ["cashier"], revokedAt: null },
  { id: "rotated-after", roles: ["cashier"], revokedAt: null },
  { id: "kiosk", roles: [], revokedAt: null },
];
const rotations: Record<string, number> = { "rotated-before": 50, "rotated-after": 150 };
const [OLD, NEW] = ["scrypt$1$a$salt$old", "scrypt$1$a$salt$new"];

/** @param verifiers the versions of the sender's credential, of which the request at time 100 saw the first */
async function causeFor(client: string, verifiers: readonly (string | null)[] = [], end = async () => "now") {
  const versionAt = (cursor: string) => {
    const number = cursor === "now" ? verifiers.length : 1;
    const verifier = verifiers[number - 1];
    return { number, bytes: verifier ? JSON.stringify({ verifier }) : null };
  };
  const valuesAt = async (objects: string[], cursor: string) =>
    new Map(objects.map((each) => [each, versionAt(cursor)]));
  const parts = {
    database: { answering: async () => keys },
    clients: { keyRevokedAt: (name: string) => rotations[name] },
    applications: { contractOf: () => contract },
    history: { end, cursorAt: async () => "then", valuesAt },
  };
  const [found] = await revokedAmong(parts as never, [{ requestId: "r", client, operation: "pay", at: new Date(100) }]);
  return found?.cause ?? "valid";
}

test.each([
  ["shop", [], "valid"],
  ["$scheduler", [], "valid"],
  ["stolen", [], "key was revoked"],
  ["rotated-before", [], "valid"],
  ["rotated-after", [], "revoked and replaced"],
  ["kiosk", [], "no longer call pay"],
  ["anonymous:192.0.2.1", [], "no longer call pay"],
  ["user:ada", [OLD], "valid"],
  ["user:ada", [OLD, null], "deleted"],
  ["user:ada", [OLD, `disabled:${OLD}`], "disabled"],
  ["user:ada", [OLD, NEW], "login was revoked"],
  ["user:ada", [OLD, `${OLD}$logout`], "login was revoked"],
  ["user:ada", [OLD, NEW, `${NEW}$logout`], "login was revoked"],
  ["user:ada", [OLD, `${NEW}$rehash`], "valid"],
  ["user:ada", [`${OLD}$same`, `${NEW}$same`], "valid"],
  ["user:oidc~abc", [], "valid"],
  ["user:oidc~abc", ["disabled:"], "disabled"],
])("%s with the credentials %j: %s", async (client, verifiers, cause) => {
  expect(await causeFor(client, verifiers)).toContain(cause);
});

test("an account that cannot be read is not taken for valid", async () => {
  const end = () => Promise.reject(new AdministrationError("unavailable", "no quorum"));
  await expect(causeFor("user:ada", [OLD], end)).rejects.toThrow("no quorum");
});
