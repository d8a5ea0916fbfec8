import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { createServer } from "node:tls";
import { connectClient } from "@redoubt/database";
import { describe, expect, onTestFinished, test } from "vitest";
import { writeCertificate } from "../../../traffic-regulator/http/certificate.test-support.ts";
import { DATABASE_START_MS, startTestDatabase } from "../../testing/manager-database.ts";
import { Certificates, stateOf } from "./certificates.ts";
import { Databases, probeDatabase } from "./databases.ts";
import { type Finding, withFindings } from "../health/finding.ts";
import { FindingIncidents } from "./finding-incidents.ts";
import { reportedProblem } from "./reported-database.ts";

const DAY_MS = 86_400_000;
const SERVING = { state: "ok", problems: [] } satisfies Parameters<typeof withFindings>[0];

describe("certificates", () => {
  async function serve(daysLeft: number) {
    const files = await writeCertificate("localhost", { endsAt: Date.now() + daysLeft * DAY_MS });
    const server = createServer({ cert: readFileSync(files.certificate), key: readFileSync(files.key) });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    return { files, port: (server.address() as AddressInfo).port };
  }
  const local = { files: undefined, clientPort: 0, publicUrl: undefined, consoleUrl: () => "http://127.0.0.1" };

  test.each([
    [90, 15, "ok"],
    [90, 13, "expiring"],
    [6, 2, "ok"],
    [6, 1, "expiring"],
    [90, 0, "expired"],
    [90, 91, "not-yet-valid"],
  ])("one for %i days with %i left is %s", (days, left, state) => {
    expect(stateOf({ startsAt: (left - days) * DAY_MS, endsAt: left * DAY_MS }, 0)).toBe(state);
  });

  test.each([
    [20, "clients", "ok", undefined],
    [2, "clients", "ok", /client API expires in 1 d 23 h/],
    [-1, "clients", "outage", /client API has expired/],
    [31, "public-url", "outage", /public URL is not valid yet/],
    [-1, "console", "degraded", /console has expired/],
  ])("%i days left for %s: %s", async (days, name, state, title) => {
    const { files, port } = await serve(days);
    const url = `https://127.0.0.1:${port}`;
    const certificates = new Certificates({
      ...local,
      ...(name === "clients" && { files, clientPort: port }),
      ...(name === "public-url" && { publicUrl: url }),
      ...(name === "console" && { consoleUrl: () => url }),
    });
    await certificates.poll(0);
    expect(certificates.status).toMatchObject([{ name }]);
    expect(certificates.findings.map((each) => each.title)).toEqual(title ? [expect.stringMatching(title)] : []);
    expect(withFindings(SERVING, certificates.findings).state).toBe(state);
  });

  test("a key that does not match is reported once it stays that way", async () => {
    const { files, port } = await serve(20);
    const certificates = new Certificates({ ...local, files, clientPort: port });
    copyFileSync((await writeCertificate("other")).key, files.key);
    await certificates.poll(0);
    expect(certificates.findings).toEqual([]);
    await certificates.poll(5_000);
    expect(certificates.findings).toMatchObject([{ level: "degraded", detail: expect.stringContaining(files.key) }]);
    expect(certificates.status).toMatchObject([{ state: "ok" }]);
  });
});

describe("databases", () => {
  /** The second in which the database is first reported as down. */
  async function downAt(isFailing: (second: number) => boolean, mayBeStarting = false): Promise<number | undefined> {
    let second = 0;
    const list = () => [{ name: "auth", url: () => "", mayBeStarting }];
    const databases = new Databases(list, async () => (isFailing(second) ? "refused" : null));
    for (; second < 60; second++) {
      await databases.poll(second * 1_000);
      if (databases.findings.length > 0) return second;
    }
    return undefined;
  }

  test("a failure is reported within 16 s, but not a short restart or the first start", async () => {
    expect(await downAt((second) => second >= 1)).toBe(16);
    expect(await downAt((second) => second >= 1, true)).toBe(16);
    expect(await downAt((second) => second >= 7 && second < 14)).toBeUndefined();
    expect(await downAt((second) => second < 40, true)).toBeUndefined();
  });

  test("one that answers the probe is down while its master cannot work on it", async () => {
    const reported = () => reportedProblem(undefined, { databaseUp: 1, databaseAnswers: 0 });
    const list = () => [{ name: "master-1", url: () => "", reported, mayBeStarting: false }];
    const databases = new Databases(list, async () => null);
    for (let second = 0; second < 10; second++) await databases.poll(second * 1_000);
    expect(databases.status).toEqual([{ name: "master-1", problem: "its master's queries keep failing" }]);
  });

  test("one that answers only now and then has not recovered until it has answered for a minute", async () => {
    let second = 0;
    const list = () => [{ name: "manager", url: () => "", mayBeStarting: false }];
    const databases = new Databases(list, async () =>
      second < 200 && second % 40 < (second < 80 ? 20 : 2) ? "refused" : null,
    );
    const up: number[] = [];
    for (; second < 222; second++) {
      await databases.poll(second * 1_000);
      if (databases.findings.length + databases.recovering.length === 0) up.push(second);
      if (second === 100) expect(databases.status).toEqual([{ name: "manager", problem: null }]);
    }
    await databases.poll(223_000);
    expect([up.at(-1), databases.stateOf("manager")]).toEqual([7, "up"]);
  });

  test("the probe finds a server that is read-only, stopped or silent", { timeout: DATABASE_START_MS }, async () => {
    const silent = createTcpServer((socket) => socket.resume().unref());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void silent.close());
    const hanging = probeDatabase(() => `postgresql://a@127.0.0.1:${(silent.address() as AddressInfo).port}/a`);
    const { url, stop } = await startTestDatabase();
    try {
      expect(await probeDatabase(() => url)).toBeNull();
      const client = await connectClient(url);
      await client.query("ALTER DATABASE redoubt SET default_transaction_read_only = on");
      await client.end();
      expect(await probeDatabase(() => url)).toBe("it is read-only");
    } finally {
      await stop();
    }
    expect(await probeDatabase(() => url)).toContain("ECONNREFUSED");
    expect(await hanging).toBe("no answer within 4.5 s");
  });
});

test("a finding is one incident, which closes when it has been gone for 10 s, also under the next manager", async () => {
  const log: string[] = [];
  const incidents = new FindingIncidents({
    report: async ({ key }) => void log.push(`open ${key}`),
    close: async (key) => void log.push(`close ${key}`),
    openOfKind: async (kind) => (kind === "database-down" ? [{ key: "database-down:auth" }] : []) as never,
  });
  await incidents.resume(0);
  const found = (kind: string) => [{ kind, subject: "/", severity: "warning" } as Finding];
  for (let second = 0; second < 60; second++) {
    const findings = second < 3 || second === 9 ? found("disk-low") : [];
    incidents.update(second >= 10 && second < 40 ? found("disk-unwritable") : findings, second * 1_000);
    if (second === 48) log.push("48 s");
  }
  const opened = ["open disk-low:/", "open disk-unwritable:/"];
  expect(log).toEqual([...opened, "close database-down:auth", "48 s", "close disk-low:/", "close disk-unwritable:/"]);
});
