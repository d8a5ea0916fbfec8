/** Compares the cluster and the outside world with the model. */
import { expect } from "vitest";
import { send } from "../harness/http.ts";
import { until } from "../harness/wait.ts";
import { checkErased } from "./erasures.ts";
import {
  ACCOUNTS,
  balancesOf,
  branchOf,
  type Credential,
  isValid,
  passwordOf,
  passwordsIn,
  remindersOf,
} from "./model.ts";
import { POLL_MS, type Service } from "./service.ts";

/** A reply may be released a moment before the feed has its change. */
const FEED_LAG_MS = 20_000;

async function checkAccounts(service: Service): Promise<void> {
  const balances = balancesOf(service.model);
  const sign = service.model.active.order === "balance" ? 1 : -1;
  const ranked = Object.values(balances).sort((one, other) => sign * (one - other));
  for (const id of ACCOUNTS) {
    const { body } = await service.send("report", { id, iban: `DE-${id}`, branch: branchOf(id) });
    const members = ACCOUNTS.filter((other) => branchOf(other) === branchOf(id));
    const sum = members.reduce((total, member) => total + (balances[member] ?? 0), 0);
    const expected = { balance: balances[id], owner: id, members, count: members.length, sum, ranked };
    expect(body, `account ${id} and its indexes`).toEqual(expected);
  }
}

async function checkReminders({ cluster, model }: Service): Promise<void> {
  const days: number[] = [];
  for (let after: string | undefined, isAtEnd = false; !isAtEnd;) {
    const { deliveries, next } = await cluster.api.effects.deliveries.query({
      name: "reminder",
      state: "pending",
      after,
    });
    days.push(...deliveries.map(({ at, emittedAt }) => (Date.parse(at) - Date.parse(emittedAt)) / 86_400_000));
    [after, isAtEnd] = [next ?? undefined, next === null];
  }
  expect
    .soft(
      days.sort((one, other) => one - other),
      "the days until each reminder",
    )
    .toEqual(remindersOf(model));
}

function present(service: Service, { kind, secret }: Credential) {
  if (kind === "session") return service.call("session", {}, { bearer: secret });
  if (kind === "client") return service.call("report", { id: "a", iban: "none", branch: "none" }, { bearer: secret });
  const manager = { url: `http://127.0.0.1:${service.cluster.portBase + 2}`, key: secret };
  return send(manager, "/trpc/retention.show", { method: "GET", headers: { connection: "close" } });
}

async function checkCredentials(service: Service): Promise<void> {
  const { model } = service;
  await service.logIn();
  const password = passwordsIn(model.entries).findLast((each) => each !== passwordOf(model));
  if (password) await service.send("login", { name: "ada", password }, { bearer: "", status: 401 });
  for (const credential of model.credentials) {
    const { status } = await present(service, credential);
    expect
      .soft(status, `${credential.kind} credential ${credential.name}`)
      .toBe(isValid(model, credential) ? 200 : 401);
  }
}

export async function checkAll(service: Service): Promise<void> {
  const { model, copy, provider, payments } = service;
  await service.delivered();
  expect.soft([...provider.charges.values()].sort(), "the provider's charges").toEqual([...payments].sort());
  await checkCredentials(service);
  await checkReminders(service);
  await checkAccounts(service);
  await checkErased(service);
  const isCopied = async (): Promise<boolean> => {
    await copy.follow(model);
    expect(copy.balances).toEqual(balancesOf(model));
    return true;
  };
  await until("the feed's copy has the model's balances", FEED_LAG_MS, isCopied, POLL_MS);
}
