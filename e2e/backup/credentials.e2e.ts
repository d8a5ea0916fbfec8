/** No credential that was revoked after a backup works in the restored cluster, and every honest user gets back in. */
import { join } from "node:path";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { callUntilAnswered, closeConnections } from "../harness/http.ts";
import { check, scratch, step, useCluster } from "../harness/suite.ts";

const ADA = { email: "ada@example.org", password: "correct horse" };
const NEW_PASSWORD = "another long password 1";
const SMALL = ["--nodes", "1", "--degree", "state-master=1", "--degree", "state-replica=1"];

const cluster = useCluster(["--app", join(projectRoot, "examples/accounts"), ...SMALL], "original");
const { caller, access } = cluster;
const file = (): string => join(scratch.data, "before.backup");

const call = (key: string, operation: string, input: object = {}) =>
  callUntilAnswered({ url: caller.url, key }, operation, input);
const toConsole = (path: string, body: object): Promise<Response> =>
  fetch(`${access.url}/api/auth/${path}`, {
    method: "POST",
    headers: { origin: access.url, "content-type": "application/json" },
    body: JSON.stringify(body),
  });
const logIn = (password: string) => toConsole("sign-in/email", { email: access.email, password });
const toManager = async (token: string): Promise<number> => {
  const headers = { authorization: `Bearer ${token}` };
  return (await fetch(`http://127.0.0.1:${cluster.portBase + 2}/trpc/cluster.whoAmI`, { headers })).status;
};

const saved = step(async () => {
  const cookie = (await logIn(access.password)).headers
    .getSetCookie()
    .map((each) => each.split(";")[0])
    .join("; ");
  const consoleToken = () => fetch(`${access.url}/api/auth/token`, { headers: { cookie } });
  const { token: signed } = (await (await consoleToken()).json()) as { token: string };
  const { token: apiToken } = await cluster.api.tokens.create.mutate({ name: "script", role: "admin" });
  const { key: formerKey } = await cluster.addClient("partner");
  const { key } = await cluster.redoubt("client", "rotate", "partner", "--keep", "1h");
  const userToken: string = (await call("", "register", ADA)).json.token;
  const [defaultKey, adminToken, password] = [caller.key, cluster.secret("admin-token"), access.password];
  const accepted = async (): Promise<string[]> => {
    const statuses = {
      "admin token": await toManager(adminToken),
      "API token": await toManager(apiToken),
      "client key": (await call(key, "me")).status,
      "console cookie": (await consoleToken()).status,
      "console password": (await logIn(password)).status,
      "console token": await toManager(signed),
      "default key": (await call(defaultKey, "me")).status,
      "end user's token": (await call(userToken, "me")).status,
      "former client key": (await call(formerKey, "me")).status,
    };
    expect(Object.values(statuses).filter((status) => ![200, 401, 403].includes(status))).toEqual([]);
    return Object.entries(statuses).flatMap(([name, status]) => (status === 401 ? [] : name));
  };
  expect(await accepted()).toHaveLength(9);
  await cluster.redoubt("backup", "create", file());
  return accepted;
});

async function restore(name: string, ...flags: string[]): Promise<void> {
  closeConnections();
  await cluster.stop();
  cluster.data = join(scratch.data, name);
  await cluster.redoubt("restore", file(), ...flags);
  caller.key = "";
  await cluster.start();
}

const restored = check("a restore revokes every credential", [saved], async () => {
  const accepted = await saved();
  await restore("revoked");
  expect(await accepted()).toEqual([]);
});

const returned = check("end users log in, and clients and administrators get new credentials", [restored], async () => {
  expect((await call((await call("", "login", ADA)).json.token, "me")).status).toBe(200);
  const { key } = await cluster.redoubt("client", "rotate", "partner");
  // A known client lacks the role of an end user.
  expect([(await call(key, "me")).status, (await call(caller.key, "me")).status]).toEqual([403, 403]);
  expect((await cluster.api.clients.list.query()).map(({ client }) => client)).toEqual(["default", "partner"]);
  const { stdout } = await cluster.command(["user", "password", access.email]);
  await toConsole("reset-password", { token: /http\S+#(\S+)/.exec(stdout)?.[1], newPassword: NEW_PASSWORD });
  expect((await logIn(NEW_PASSWORD)).status).toBe(200);
});

check("--allow-revoked-credentials keeps keys, tokens and passwords, but no session", [returned], async () => {
  await restore("kept", "--allow-revoked-credentials");
  expect(await (await saved())()).toEqual([
    "API token",
    "client key",
    "console password",
    "default key",
    "former client key",
  ]);
});
