import { readFileSync, statSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Actor } from "../../api/actor.ts";
import { ConsoleAddress } from "../senders/console-address.ts";
import { MailServer } from "../senders/mail-server.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { Answers } from "./answers.ts";

const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
const LOCAL = "http://127.0.0.1:1";
let manager: TestDatabase;
let address: ConsoleAddress;
let server: Server;
/** Whether the server forwards the probe, as the console does. */
let isConsole = true;
let port: number;

const open = async (): Promise<ConsoleAddress> => {
  const opened = new ConsoleAddress({
    database: manager.database,
    localUrl: LOCAL,
    file: join(manager.folder, "run", "console-url"),
    clientProxies: ["192.0.2.1"],
  });
  opened.open(await manager.database.readOpening());
  return opened;
};

beforeAll(async () => {
  manager = await startTestDatabase();
  server = createServer((request, response) => {
    const url = new URL(request.url ?? "/", LOCAL);
    if (isConsole && url.pathname === "/reached") address.arrived(url.searchParams.get("by") ?? "");
    response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
  port = (server.address() as AddressInfo).port;
  address = await open();
}, DATABASE_START_MS);

afterAll(async () => {
  server.close();
  await manager.stop();
}, DATABASE_START_MS);

test("until an address is set, links point to this machine and are marked as local", async () => {
  expect(address.url).toBe(LOCAL);
  expect(await address.show()).toEqual({ url: LOCAL, isLocal: true, trustedProxies: [], problem: expect.any(String) });
});

test("a configured address survives restarts, applies to links, logins and events, and is probed", async () => {
  const url = `http://127.0.0.1:${port}`;
  expect(await address.set(`${url}/`, ada)).toEqual({ url, isLocal: true, trustedProxies: [], problem: null });
  isConsole = false;
  expect((await address.set(url, ada)).problem).toContain("another service responds");
  address = await open();
  expect(address).toMatchObject({ url, origins: [url] });
  expect(readFileSync(join(manager.folder, "run", "console-url"), "utf8")).toBe(url);
  await address.set(null, ada);
  expect(address).toMatchObject({ url: LOCAL, origins: [] });
  expect(readFileSync(join(manager.folder, "run", "console-url"), "utf8")).toBe("");
});

test("trusted proxies survive restarts and address changes, and include those of the client API", async () => {
  await address.set(undefined, ada, ["10.0.0.0/8"]);
  await address.set(`http://127.0.0.1:${port}`, ada);
  address = await open();
  expect((await address.show()).trustedProxies).toEqual(["10.0.0.0/8"]);
  expect(readFileSync(join(manager.folder, "run", "console-proxies"), "utf8")).toBe("192.0.2.1\n10.0.0.0/8");
});

describe("a reply to an alert", () => {
  const taken: string[] = [];
  const answers = (): Answers => {
    const made = new Answers(manager.database);
    made.use({
      actorOf: async (owner) => (owner === ada.name ? ada : undefined),
      async takeOn(incidentId, { name }) {
        if (incidentId !== "42") throw new Error("There is no such incident.");
        taken.push(`${incidentId} by ${name}`);
        return "node-3 is down.";
      },
    });
    return made;
  };
  const subscribe = async (address: string, owner: string, isVerified: boolean): Promise<void> => {
    const subscription = { id: address, owner, channel: "xmpp", address, events: [], minimumSeverity: "info" as const };
    await manager.database.answering(async (store) => {
      await store.subscriptions.add({ ...subscription, verificationCodeHash: "1", createdAt: new Date() });
      if (isVerified) await store.subscriptions.verify(address, "1", new Date());
    });
  };

  test("acknowledges an incident for the verified address's owner, and does nothing for anyone else", async () => {
    await subscribe("ada@chat", ada.name, true);
    await subscribe("gone@chat", "gone@example.org", true);
    await subscribe("eve@chat", ada.name, false);
    const reply = (from: string, text: string, channel = "xmpp") => answers().answer(channel, from, text);
    expect(await reply("eve@chat", "ack R-42")).toBeUndefined();
    expect(await reply("stranger@chat", "ack R-42")).toBeUndefined();
    expect(await reply("ada@chat", "ack R-42", "email")).toBeUndefined();
    expect(await reply("ada@chat", "I am away until Monday")).toBeUndefined();
    expect(await reply("gone@chat", "ack R-42")).toContain("may not log in");
    expect(await reply("ada@chat", "ack")).toContain("Which one?");
    expect(await reply("ada@chat", "ack R-43")).toBe("There is no such incident.");
    expect(taken).toEqual([]);
    expect(await reply("ada@chat", " Ack r-42. ")).toBe("Acknowledged R-42: node-3 is down.");
    expect(taken).toEqual(["42 by ada@example.org"]);
  });
});

test("a mail server's password is kept when other settings change, and is never sent to another server", async () => {
  const mail = new MailServer(manager.database, manager.folder);
  const file = join(manager.folder, "smtp.json");
  const password = () => JSON.parse(readFileSync(file, "utf8")).password;
  const { port: closed } = new URL(LOCAL);
  const given = { host: "127.0.0.1", port: Number(closed), security: "offered", from: "r@example.org" } as const;
  const server = { ...given, user: "redoubt", authorityPem: null };
  expect(await mail.show()).toBeNull();
  await mail.set({ ...server, password: "secret" });
  expect(await mail.show()).toEqual({ ...server, problem: expect.stringContaining("ECONNREFUSED") });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  await mail.set({ ...server, from: "other@example.org" });
  expect(password()).toBe("secret");
  await mail.set({ ...server, host: "localhost" });
  expect(password()).toBeUndefined();
  await mail.set(null);
  expect(await mail.show()).toBeNull();
});

test("an OAuth secret is never shown, and is kept only for the same mailbox and token endpoint", async () => {
  const mail = new MailServer(manager.database, manager.folder);
  const oauth = {
    provider: "microsoft",
    tenant: "t",
    clientId: "c",
    tokenUrl: `http://127.0.0.1:${port}/token`,
  } as const;
  const server = {
    host: "127.0.0.1",
    port,
    security: "starttls",
    from: "r@example.org",
    user: "r@example.org",
    authorityPem: null,
    oauth,
  } as const;
  await mail.set({ ...server, oauth: { ...oauth, secret: "s3cret" } });
  await mail.set(server);
  expect(readFileSync(join(manager.folder, "smtp.json"), "utf8")).toContain("s3cret");
  expect(await mail.show()).toEqual({ ...server, problem: expect.stringContaining("no OAuth token") });
  for (const change of [{ user: "boss@example.org" }, { oauth: { ...oauth, tokenUrl: `${oauth.tokenUrl}2` } }])
    await expect(mail.set({ ...server, ...change })).rejects.toThrow("needs its secret");
  await mail.set(null);
});
