/** Two people's values are planted everywhere that a cluster keeps any. One is erased, and every file and a backup are searched. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { searchFolder } from "../conduit/search.ts";
import { EffectReceivers } from "../effects/effect-receivers.ts";
import { call as callOnce, callUntilAnswered, type Json } from "../harness/http.ts";
import { after, check, scratch, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { inBrowser, logIn, openLive } from "../support/log-in.ts";
import { setMailServer } from "../support/mail-server.ts";

const LIMIT_MS = 90_000;
const PASSWORD = "correct horse";
/** Every value of a person begins with their mark, and goes on with one of these. */
const PLACES = ["address", "oldname", "newname", "city", "remarkreply", "lettermail", "held", "attack", "anonymous"];
const [ADA, BOB] = ["qzadaxwvk", "jybobwxzq"];
/** Is only in an effect of Ada that cannot be delivered. */
const REFERRAL = "vkreferralzx";

const application = join(projectRoot, "e2e/applications/patients");
const cluster = useCluster(
  ["--app", application, "--production", "--nodes", "3", "--degree", "traffic-regulator=2"],
  "cluster",
);
const receivers = new EffectReceivers();
const { smtpPort } = await receivers.open();
afterAll(() => receivers.close());

const callerOf = (key: string) => ({ url: cluster.caller.url, key });
async function call(token: string, operation: string, input: object = {}, status = 200): Promise<Json> {
  const reply = await callUntilAnswered(callerOf(token), operation, input, { deadlineMs: LIMIT_MS });
  expect(reply.status, reply.text).toBe(status);
  return reply.json;
}

const people = new Map<string, { id: string; token: string }>();
const personOf = (mark: string) => people.get(mark) ?? { id: "", token: "" };
const addressOf = (mark: string): string => `${mark}address@example.org`;
const filesWith = (folder: string, text: string): string[] =>
  searchFolder(folder, [text, text.toUpperCase()]).found.flat();
const erase = (...flags: string[]) => cluster.redoubt("erasure", "run", "--user", personOf(ADA).id, ...flags);

/** A backup has the journals and the rows of every database, which PostgreSQL's own files may have compressed. */
async function backUp(name: string): Promise<string> {
  const folder = join(scratch.data, name);
  mkdirSync(folder);
  await cluster.redoubt("backup", "create", join(folder, "backup.tar.gz"));
  return folder;
}

function missingIn(backup: string, mark: string): string[] {
  const { found } = searchFolder(
    backup,
    PLACES.map((place) => mark + place),
  );
  const isLogged = filesWith(join(cluster.data, "logs"), `${mark}remark`).length > 0;
  return [...PLACES.filter((_, at) => found[at]?.length === 0), ...(isLogged ? [] : ["log"])];
}

const planted = check("both people's values reach objects, an index, replies, effects and the quarantine", async () => {
  await setMailServer(cluster, smtpPort, "clinic@example.org");
  await cluster.redoubt("effect", "mail", "letter", "--domains", "example.org");
  for (const mark of [ADA, BOB]) {
    const login = { email: addressOf(mark), password: PASSWORD };
    people.set(mark, await call("", "register", { ...login, name: `${mark}oldname`, city: `${mark}city` }));
    const { token } = personOf(mark);
    await call("", "login", login);
    await call(token, "rename", { text: `${mark}newname` });
    await call(token, "rename", { text: 1, [`${mark}invalid`]: `${mark}invalid` }, 400);
    await call(token, "remark", { text: `${mark}remark` });
    await call(token, "write", { text: `${mark}letter` });
    expect(await call(token, "me")).toMatchObject({ city: `${mark}city` });
  }
  expect(await call(personOf(BOB).token, "directory")).toContain(`${ADA}newname`);
  await call(personOf(BOB).token, "greet", { id: personOf(ADA).id });
  await call(personOf(ADA).token, "refer", { text: REFERRAL });
  await until("both letters are delivered", LIMIT_MS, () => receivers.mails.length >= 2);
  const rule = ["second-look", 'operation in ["write", "enquire"]', "--action", "hold", "--mode", "enforce"];
  await cluster.redoubt("rule", "add", ...rule, "--skip-backtest");
  for (const mark of [ADA, BOB]) {
    const { token } = personOf(mark);
    const held = () => callOnce(callerOf(token), "write", { text: `${mark}held` });
    await until("the rule applies", LIMIT_MS, async () => (await held()).status === 202);
    const enquiry = { email: addressOf(mark), text: `${mark}anonymous` };
    expect((await callOnce(callerOf(""), "enquire", enquiry)).status).toBe(202);
    await call(token, "remark", { text: `!${mark}attack` }, 403);
  }
  await call(personOf(ADA).token, "leave");
});

const reviewed = check("requests that await review hold the erasure, and say so", [planted], async () => {
  const open = await until("all six are in the quarantine", LIMIT_MS, async () => {
    const { items } = await cluster.api.quarantine.list.query({ limit: 20 });
    return items.length === 6 && items.map(({ requestId }: Json) => requestId);
  });
  const { objectCount, kept } = await erase("--dry-run");
  expect([objectCount, kept[0]]).toEqual([0, expect.objectContaining({ why: "held" })]);
  await cluster.redoubt("quarantine", "reject", ...open);
});

const found = check("before the erasure, the search finds every value of both", [reviewed], async () => {
  const backup = await backUp("before");
  expect([missingIn(backup, ADA), missingIn(backup, BOB)]).toEqual([[], []]);
  const files = filesWith(cluster.data, ADA);
  for (const place of [/state-replica-\d\/journal/, /traffic-regulator-\d\/journal/, /^postgres\/manager/, /^logs/])
    expect(files).toContainEqual(expect.stringMatching(place));
  return `${files.length} files`;
});

const held = check("an administrator's hold stops the erasure, and is audited", [reviewed], async () => {
  const hold = ["erasure", "hold"];
  const { id } = await cluster.redoubt(...hold, "place", "--user", personOf(ADA).id, "--reason", "a lawsuit");
  await expect(erase("--reason", "she has asked")).rejects.toThrow("a lawsuit");
  await cluster.redoubt(...hold, "lift", id, "--reason", "it is settled");
  const audit = JSON.stringify(await cluster.api.audit.list.query({ limit: 20 }));
  for (const summary of ["Place", "Lift"]) expect(audit).toContain(`${summary} hold ${id} on the data of user:`);
});

const involved = check("a hold on a user keeps what their request has read", [reviewed, after([held])], async () => {
  const object = `patient/${personOf(ADA).id}`;
  const run = (...flags: string[]) => cluster.redoubt("erasure", "run", "--object", object, ...flags);
  await until("nothing is held", LIMIT_MS, async () => (await run("--dry-run")).objectCount === 1);
  const { id } = await cluster.redoubt("erasure", "hold", "place", "--user", personOf(BOB).id, "--reason", "a fraud");
  await expect(run("--reason", "she has asked")).rejects.toThrow("a fraud");
  const { objectCount, kept } = await run("--dry-run");
  expect([objectCount, kept]).toMatchObject([0, [{ object, why: "held", text: expect.stringContaining("a fraud") }]]);
  expect(missingIn(await backUp("held"), ADA)).toEqual([]);
  await cluster.redoubt("erasure", "hold", "lift", id, "--reason", "it is settled");
});

const shown = check("an administrator places and lifts a hold in the console", [after([involved])], () =>
  inBrowser(async (page) => {
    await logIn(page, cluster.access);
    await openLive(page, `${cluster.access.url}/erasure`);
    await page.getByRole("button", { name: "Place a hold…" }).click();
    await page.getByLabel("Objects").fill("patient/7");
    await page.getByLabel("Reason").fill("an inspection");
    await page.getByRole("button", { name: "Place the hold" }).click();
    const row = page.getByRole("table", { name: "Holds" }).getByRole("row").filter({ hasText: "an inspection" });
    await row.getByRole("button", { name: /^Lift hold/ }).click();
    await page.getByLabel("Reason").fill("it is over");
    await page.getByRole("button", { name: "Lift the hold" }).click();
    await until("it is lifted", LIMIT_MS, async () => (await cluster.api.holds.list.query()).every(({ id }) => !id));
  }),
);

const erased = check(
  "afterwards no file and no new backup has a value of one, and all of the other's stay",
  [found, after([held, involved, shown])],
  async () => {
    await until("nothing is held", LIMIT_MS, async () =>
      (await erase("--dry-run")).kept.every(({ why }: Json) => why !== "held"),
    );
    expect(await erase("--reason", "she has asked")).toMatchObject({ state: "done" });
    expect(filesWith(cluster.data, ADA)).toEqual([]);
    const backup = await backUp("after");
    expect([filesWith(backup, ADA), missingIn(backup, BOB)]).toEqual([[], []]);
    expect(await call("", "login", { email: addressOf(BOB), password: PASSWORD })).toMatchObject({
      id: personOf(BOB).id,
    });
  },
);

const discarded = check("a failed delivery keeps only its own payload, until it is discarded", [erased], async () => {
  expect(filesWith(join(cluster.data, "nodes"), REFERRAL)).not.toEqual([]);
  await until("its hold is listed", LIMIT_MS, async () =>
    (await cluster.api.holds.list.query()).some(({ reason }: Json) => reason === "delivery"),
  );
  await cluster.redoubt("config", "set", "erasureDelayMs", "10s");
  await cluster.redoubt("effect", "discard", "referral", "--reason", "she has left");
  await until("it is erased", LIMIT_MS, async () => {
    const erasures = await cluster.api.erasures.list.query({ limit: 9 });
    return (
      erasures.filter(({ state }: Json) => state === "done").length > 1 &&
      erasures.every(({ finishedAt }: Json) => finishedAt)
    );
  });
  expect(filesWith(cluster.data, REFERRAL)).toEqual([]);
});

check("an unusual number of deletions opens an incident, and is not erased while it is open", [discarded], async () => {
  await cluster.redoubt("rule", "remove", "second-look");
  await cluster.redoubt("config", "set", "erasureDelayMs", "30d");
  const victim = (number: number) => ({
    email: `victim${number}@example.org`,
    password: PASSWORD,
    name: "wqvictimzk",
    city: "",
  });
  for (let number = 0; number < 21; number++) await call((await call("", "register", victim(number))).token, "leave");
  const { id } = await until("a hold", LIMIT_MS, async () =>
    (await cluster.api.holds.list.query()).find(({ reason }: Json) => reason === "deletions"),
  );
  await cluster.redoubt("config", "set", "erasureDelayMs", "10s");
  await until("both incidents are open", LIMIT_MS, async () => {
    const open = JSON.stringify(await cluster.api.incidents.groups.query({ limit: 20, state: "open" }));
    return open.includes("An unusual number of objects were deleted") && open.includes("an erasure that is due");
  });
  const waiting = async (): Promise<number> => (await cluster.api.erasures.waiting.query({ limit: 1 })).total;
  expect(await waiting()).toBeGreaterThanOrEqual(21);
  await cluster.redoubt("erasure", "hold", "lift", String(id), "--reason", "they have all left");
  await until("they are erased", LIMIT_MS, async () => (await waiting()) === 0);
  await until("no file has them", LIMIT_MS, () => filesWith(join(cluster.data, "nodes"), "wqvictimzk").length === 0);
});
