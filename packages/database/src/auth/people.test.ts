import { createHash } from "node:crypto";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { revokeCredentials } from "../credentials.ts";
import { usePostgres } from "../testing/postgres.test-support.ts";
import { startTimeoutMs } from "../testing/test-postgres.ts";
import { type AuthClient, AuthPeople, createAuthClient } from "./index.ts";

const postgres = usePostgres();
let client: AuthClient;
let people: AuthPeople;
let url: string;

const now = new Date("2026-01-02T03:04:05.678Z");
const later = (seconds: number) => new Date(now.getTime() + seconds * 1000);

beforeAll(async () => {
  url = await postgres.database("auth");
  client = createAuthClient(url);
  people = new AuthPeople(client);
}, startTimeoutMs);

afterAll(() => client.$disconnect(), startTimeoutMs);

beforeEach(async () => {
  await client.user.deleteMany();
  await client.verification.deleteMany();
});

/** A user as better-auth stores one who has chosen a password or logged in through an identity provider. */
async function joined(id: string, role: string, providerId = "credential"): Promise<string> {
  const email = `${id}@example.org`;
  await client.user.create({ data: { id, name: id, email, role } });
  const account = { id: `account-${id}`, accountId: id, providerId, userId: id, password: "hash" };
  await client.account.create({ data: account });
  await client.session.create({ data: { id: `s-${id}`, token: `t-${id}`, userId: id, expiresAt: later(300) } });
  return email;
}

test("an invited user cannot log in until the link is used, and cannot be invited twice", async () => {
  const ben = { email: "ben@example.org", name: "Ben", role: "operator" };
  expect(await people.add(ben)).toBe(true);
  expect(await people.add({ ...ben, role: "admin" })).toBe(false);
  const token = await people.openLink(ben.email, later(60));
  const listed = { ...ben, hasJoined: false, isDisabled: false, hasSecondFactor: false, sessions: [] };
  expect(await people.list(now)).toMatchObject([{ ...listed, linkUntil: later(60) }]);
  expect(await people.list(later(61))).toMatchObject([{ ...listed, linkUntil: null }]);
  const [stored] = await client.verification.findMany();
  expect(stored?.identifier).toBe(createHash("sha256").update(`reset-password:${token}`).digest("base64url"));
});

test("a new link revokes earlier ones, and an unknown user gets none", async () => {
  const email = await joined("ada", "admin");
  await people.openLink(email, later(60));
  await people.openLink(email, later(90));
  expect((await client.verification.findMany()).map(({ expiresAt }) => expiresAt)).toEqual([later(90)]);
  expect(await people.openLink("eve@example.org", later(60))).toBeUndefined();
});

test("disabling revokes sessions and links; enabling restores none of them", async () => {
  await joined("ada", "admin");
  const email = await joined("ben", "viewer");
  await people.openLink(email, later(60));
  expect(await people.disable(email, "left")).toBe("done");
  const find = async () => (await people.list(now)).find((person) => person.email === email);
  expect(await find()).toMatchObject({ isDisabled: true, linkUntil: null, sessions: [] });
  expect(await people.enable(email)).toBe("done");
  expect(await find()).toMatchObject({ isDisabled: false, linkUntil: null, sessions: [] });
});

test("the last administrator who can log in remains, even when two lock each other out concurrently", async () => {
  const [ada, ben] = [await joined("ada", "admin"), await joined("ben", "admin")];
  await people.add({ email: "new@example.org", name: "invited only", role: "admin" });
  const outcomes = await Promise.allSettled([people.disable(ada, "?"), people.setRole(ben, "viewer")]);
  const done = outcomes.filter((outcome) => outcome.status === "fulfilled" && outcome.value === "done");
  expect(done).toHaveLength(1);
  const last = (await people.list(now)).find(
    ({ role, isDisabled, hasJoined }) => role === "admin" && !isDisabled && hasJoined,
  );
  expect(await people.setRole(last?.email ?? "", "viewer")).toBe("last-administrator");
  expect(await people.setRole(last?.email ?? "", "admin")).toBe("done");
});

test("an administrator who needs an identity provider to log in is not enough", async () => {
  const ada = await joined("ada", "admin");
  await joined("ben", "admin", "https://login.example.org");
  expect(await people.disable(ada, "?")).toBe("last-administrator");
});

test("revokes one session or all of a user's, and nobody else's", async () => {
  const [ada, ben] = [await joined("ada", "admin"), await joined("ben", "viewer")];
  expect(await people.endSessions(ada, "s-ben")).toBe(0);
  expect(await people.endSessions(ada)).toBe(1);
  expect(await people.endSessions(ben, "s-ben")).toBe(1);
  expect(await people.endSessions("eve@example.org")).toBeUndefined();
});

test("without the second factor the password is enough again", async () => {
  const email = await joined("ada", "admin");
  await client.twoFactor.create({ data: { id: "f", secret: "s", backupCodes: "c", userId: "ada" } });
  await client.user.update({ where: { id: "ada" }, data: { twoFactorEnabled: true } });
  expect(await people.list(now)).toMatchObject([{ hasSecondFactor: true }]);
  expect(await people.removeSecondFactor(email)).toBe("done");
  expect(await people.list(now)).toMatchObject([{ hasSecondFactor: false }]);
  expect(await client.twoFactor.count()).toBe(0);
});

test("a restore revokes each user's access, until that user is enabled or gets a link", async () => {
  const [ada, ben, , dan] = await Promise.all(["ada", "ben", "cy", "dan"].map((name) => joined(name, "admin")));
  await people.disable(dan as string, "left");
  await revokeCredentials(url, ["passwords"]);
  const revoked = async () => (await people.list(now)).filter(({ isRevoked }) => isRevoked).map(({ name }) => name);
  expect(await revoked()).toEqual(["ada", "ben", "cy"]);
  await people.enable(ada as string);
  for (const email of [ben, dan]) await people.openLink(email as string, later(60));
  expect(await revoked()).toEqual(["cy"]);
  expect((await people.list(now)).map(({ isDisabled }) => isDisabled)).toEqual([false, false, false, true]);
});
