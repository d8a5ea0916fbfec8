/** Registration, login, settings and profiles. */
import { strict as assert } from "node:assert";
import { check, step } from "../cluster/harness.mjs";
import { passwordFor } from "./passwords.mjs";

/** @typedef {import("./api.mjs").Api} Api */
/** @typedef {import("./api.mjs").User} User */

/** @param {{ email: string, password: string }} user */
const loginOf = ({ email, password }) => ({ body: { user: { email, password } } });

/**
 * @param {Api} api
 */
export function checkAccounts(api) {
  const users = step(
    async () => /** @type {const} */ ([await api.register("settler"), await api.register("neighbour")]),
  );
  /** @param {(api: Api, user: User, other: User) => Promise<void>} body */
  const withUsers = (body) => async () => body(api, ...(await users()));
  return [
    check("a user logs in and reads their account", withUsers(logIn)),
    check("registration refuses taken and invalid values with 422", withUsers(refusedUsers)),
    check("a user reads, follows and unfollows a profile", withUsers(follow)),
    check("every protected operation returns 401 without a valid token", withUsers(unauthenticated)),
    check("a user changes their settings, name and password", withUsers(changeSettings)),
    check("exactly one of two concurrent registrations gets a username", () => race(api)),
  ];
}

/**
 * @param {Api} api
 * @param {User} user
 */
async function logIn(api, user) {
  const { user: loggedIn } = await api.expect(200, "POST /users/login", loginOf(user));
  assert.match(loggedIn.token, /^[\w-]+\.[\w-]+\.[\w-]+$/);
  const { user: current } = await api.expect(200, "GET /user", { as: loggedIn });
  assert.deepEqual(Object.keys(current).sort(), ["bio", "email", "image", "token", "username"]);
  assert.deepEqual([current.username, current.email], [user.username, user.email]);
  await api.expect(200, "GET /user", { as: current });
  const wrong = await api.expect(401, "POST /users/login", loginOf({ ...user, password: passwordFor("wrong") }));
  const unknown = await api.expect(401, "POST /users/login", loginOf({ ...user, email: "nobody@example.com" }));
  assert.deepEqual(wrong, unknown, "the answer does not reveal who has an account");
  await api.expect(422, "POST /users/login", { body: { user: { email: user.email } } });
}

/**
 * @param {Api} api
 * @param {User} user
 * @param {User} other
 */
async function refusedUsers(api, user, other) {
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

/**
 * @param {Api} api
 * @param {User} user
 * @param {User} other
 */
async function follow(api, user, other) {
  const path = { username: other.username };
  /** @type {(operation: string, call: import("./api.mjs").Call) => Promise<boolean>} */
  const following = async (operation, call) => (await api.expect(200, operation, { path, ...call })).profile.following;
  const { profile } = await api.expect(200, "GET /profiles/{username}", { path, as: user });
  assert.deepEqual(Object.keys(profile).sort(), ["bio", "following", "image", "username"]);
  assert.deepEqual([profile.username, profile.following], [other.username, false]);
  // The Postman collection sends a body that this operation does not need.
  const body = { user: { email: other.email } };
  assert.equal(await following("POST /profiles/{username}/follow", { as: user, body }), true);
  assert.equal(await following("POST /profiles/{username}/follow", { as: user }), true);
  assert.equal(await following("GET /profiles/{username}", { as: user }), true);
  assert.equal(await following("GET /profiles/{username}", {}), false);
  assert.equal(await following("GET /profiles/{username}", { as: other, path: { username: user.username } }), false);
  assert.equal(await following("DELETE /profiles/{username}/follow", { as: user }), false);
  assert.equal(await following("DELETE /profiles/{username}/follow", { as: user }), false);
  assert.equal(await following("GET /profiles/{username}", { as: user }), false);
  for (const method of ["POST", "DELETE"])
    await api.expect(404, `${method} /profiles/{username}/follow`, { as: user, path: { username: "nobody" } });
}

/**
 * @param {Api} api
 * @param {User} user
 */
async function unauthenticated(api, user) {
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

/**
 * @param {Api} api
 * @param {User} user
 */
async function changeSettings(api, user) {
  /** @param {Record<string, unknown>} fields */
  const update = async (fields) => (await api.expect(200, "PUT /user", { as: user, body: { user: fields } })).user;
  assert.equal((await update({ email: user.email })).email, user.email, "one's own address is not taken");
  const details = { bio: "Über mich 🐉\nzweite Zeile", image: "https://example.com/a.png" };
  await update(details);
  const names = { username: "settled", email: "settled+tag@example.com" };
  const { token: _, ...renamed } = await update(names);
  assert.deepEqual(renamed, { ...names, ...details });
  await api.expect(404, "GET /profiles/{username}", { path: { username: user.username } });
  assert.equal((await api.expect(200, "GET /profiles/{username}", { path: names })).profile.bio, details.bio);
  assert.equal((await update({ bio: "" })).bio, "");

  const password = passwordFor("changed");
  await api.expect(200, "GET /user", { as: await update({ password }) });
  await api.expect(401, "POST /users/login", loginOf({ ...names, password: user.password }));
  await api.expect(200, "POST /users/login", loginOf({ ...names, password }));
  // The old name and address are free again.
  await api.register(user.username, user.email);
}

/** @param {Api} api */
async function race(api) {
  const rivals = ["left", "right"].map((side) => ({
    username: "contested",
    email: `${side}@example.com`,
    password: passwordFor(side),
  }));
  const replies = await Promise.all(rivals.map((user) => api.send("POST /users", { body: { user } })));
  assert.deepEqual(replies.map(({ status }) => status).sort(), [201, 422]);
  for (const [at, rival] of rivals.entries())
    await api.expect(replies[at]?.status === 201 ? 200 : 401, "POST /users/login", loginOf(rival));
}
