/** Registration, login, settings and profiles. */
import { expect } from "vitest";
import { check, step } from "../harness/suite.ts";
import type { Api, Call, User } from "./api.ts";
import { passwordFor } from "./passwords.ts";

const loginOf = ({ email, password }: { email: string; password: string }) => ({ body: { user: { email, password } } });

export function checkAccounts(api: Api) {
  const users = step(async () => [await api.register("settler"), await api.register("neighbour")] as const);
  const withUsers = (body: (api: Api, user: User, other: User) => Promise<void>) => async () =>
    body(api, ...(await users()));
  return [
    check("a user logs in and reads their account", withUsers(logIn)),
    check("registration refuses taken and invalid values with 422", withUsers(refusedUsers)),
    check("a user reads, follows and unfollows a profile", withUsers(follow)),
    check("every protected operation returns 401 without a valid token", withUsers(unauthenticated)),
    check("a user changes their settings, name and password", withUsers(changeSettings)),
    check("exactly one of two concurrent registrations gets a username", () => race(api)),
  ];
}

async function logIn(api: Api, user: User) {
  const { user: loggedIn } = await api.expect(200, "POST /users/login", loginOf(user));
  expect(loggedIn.token).toMatch(/^[\w-]+\.[\w-]+\.[\w-]+$/);
  const { user: current } = await api.expect(200, "GET /user", { as: loggedIn });
  expect(Object.keys(current).sort()).toStrictEqual(["bio", "email", "image", "token", "username"]);
  expect([current.username, current.email]).toStrictEqual([user.username, user.email]);
  await api.expect(200, "GET /user", { as: current });
  const wrong = await api.expect(401, "POST /users/login", loginOf({ ...user, password: passwordFor("wrong") }));
  const unknown = await api.expect(401, "POST /users/login", loginOf({ ...user, email: "nobody@example.com" }));
  expect(wrong, "the answer does not reveal who has an account").toStrictEqual(unknown);
  await api.expect(422, "POST /users/login", { body: { user: { email: user.email } } });
}

async function refusedUsers(api: Api, user: User, other: User) {
  const fresh = { username: "fresh", email: "fresh@example.com", password: passwordFor("refused") };
  const changes = [{ username: user.username }, { email: user.email }, { username: "" }, { email: "" }];
  for (const change of [...changes, { password: "" }, { email: undefined }, { password: [fresh.password] }])
    await api.expect(422, "POST /users", { body: { user: { ...fresh, ...change } } });
  await api.expect(422, "POST /users", { body: fresh });
  await api.expect(422, "POST /users");
  await api.expect(404, "GET /profiles/{username}", { path: { username: "fresh" } });
  // A refused update must not change the password either.
  for (const change of changes)
    await api.expect(422, "PUT /user", { as: other, body: { user: { ...change, password: fresh.password } } });
  await api.expect(200, "POST /users/login", loginOf(other));
}

async function follow(api: Api, user: User, other: User) {
  const path = { username: other.username };
  const following: (operation: string, call: Call) => Promise<boolean> = async (operation, call) =>
    (await api.expect(200, operation, { path, ...call })).profile.following;
  const { profile } = await api.expect(200, "GET /profiles/{username}", { path, as: user });
  expect(Object.keys(profile).sort()).toStrictEqual(["bio", "following", "image", "username"]);
  expect([profile.username, profile.following]).toStrictEqual([other.username, false]);
  // The Postman collection sends a body that this operation does not need.
  const body = { user: { email: other.email } };
  expect(await following("POST /profiles/{username}/follow", { as: user, body })).toBe(true);
  expect(await following("POST /profiles/{username}/follow", { as: user })).toBe(true);
  expect(await following("GET /profiles/{username}", { as: user })).toBe(true);
  expect(await following("GET /profiles/{username}", {})).toBe(false);
  expect(await following("GET /profiles/{username}", { as: other, path: { username: user.username } })).toBe(false);
  expect(await following("DELETE /profiles/{username}/follow", { as: user })).toBe(false);
  expect(await following("DELETE /profiles/{username}/follow", { as: user })).toBe(false);
  expect(await following("GET /profiles/{username}", { as: user })).toBe(false);
  for (const method of ["POST", "DELETE"])
    await api.expect(404, `${method} /profiles/{username}/follow`, { as: user, path: { username: "nobody" } });
}

async function unauthenticated(api: Api, user: User) {
  const path = { slug: "any", username: user.username, id: 1 };
  const operations = [
    "GET /user",
    "PUT /user",
    "POST /profiles/{username}/follow",
    "DELETE /profiles/{username}/follow",
    "GET /articles/feed",
    "POST /articles",
    "PUT /articles/{slug}",
    "DELETE /articles/{slug}",
    "POST /articles/{slug}/comments",
    "DELETE /articles/{slug}/comments/{id}",
    "POST /articles/{slug}/favorite",
    "DELETE /articles/{slug}/favorite",
  ];
  for (const operation of operations) await api.expect(401, operation, { path });
  for (const token of ["nonsense", user.token.slice(0, -8)]) await api.expect(401, "GET /user", { as: { token } });
}

async function changeSettings(api: Api, user: User) {
  const update = async (fields: Record<string, unknown>) =>
    (await api.expect(200, "PUT /user", { as: user, body: { user: fields } })).user;
  expect((await update({ email: user.email })).email, "one's own address is not taken").toBe(user.email);
  const details = { bio: "Über mich 🐉\nzweite Zeile", image: "https://example.com/a.png" };
  await update(details);
  const names = { username: "settled", email: "settled+tag@example.com" };
  const { token: _, ...renamed } = await update(names);
  expect(renamed).toStrictEqual({ ...names, ...details });
  await api.expect(404, "GET /profiles/{username}", { path: { username: user.username } });
  expect((await api.expect(200, "GET /profiles/{username}", { path: names })).profile.bio).toBe(details.bio);
  expect((await update({ bio: "" })).bio).toBe("");

  const password = passwordFor("changed");
  await api.expect(200, "GET /user", { as: await update({ password }) });
  await api.expect(401, "POST /users/login", loginOf({ ...names, password: user.password }));
  await api.expect(200, "POST /users/login", loginOf({ ...names, password }));
  // The old name and address are free again.
  await api.register(user.username, user.email);
}

async function race(api: Api) {
  const rivals = ["left", "right"].map((side) => ({
    username: "contested",
    email: `${side}@example.com`,
    password: passwordFor(side),
  }));
  const replies = await Promise.all(rivals.map((user) => api.send("POST /users", { body: { user } })));
  expect(replies.map(({ status }) => status).sort()).toStrictEqual([201, 422]);
  for (const [at, rival] of rivals.entries())
    await api.expect(replies[at]?.status === 201 ? 200 : 401, "POST /users/login", loginOf(rival));
}
