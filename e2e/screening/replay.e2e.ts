/**
 * Replays of a quarantined request on the command line, in the basic profile, including candidates that are broken and
 * a failover of the regulator. e2e/console/quarantine/replay.spec.ts covers the console and the optimized profile.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { ApplicationFolders, type Edit, SAFE_MERGE } from "../applications/application-folders.ts";
import type { Json } from "../harness/http.ts";
import { after, check, checkShutdown, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { attack } from "../support/attack.ts";

const LIMIT_MS = 60_000;
const CUSTOMER = 7;
const FAULT_INCIDENTS = [
  "acceptance-test-suspect",
  "misbehaviour",
  "near-limit",
  "quarantined",
  "server-discarded",
  "worker-attempt",
];
const reason = "a test of replays";

const cluster = useCluster(["--profile", "basic", "--degree", "traffic-regulator=2"]);
const { caller } = cluster;
const folders = new ApplicationFolders();
afterAll(() => folders.remove());

/** @param code runs at the start of the handler */
const beforeImport = (code: string): Edit => ({
  file: "execution.ts",
  from: "    const { checking, savings, booked } =",
  to: `    ${code}\n    const { checking, savings, booked } =`,
});

/** Everything that a replay must leave alone. */
async function observe() {
  const [{ versions }, { events }, quarantine, hosts, { breakers }] = await Promise.all([
    cluster.api.state.show.query({ object: `account/${CUSTOMER}` }),
    cluster.api.cluster.events.query({ limit: 500 }),
    cluster.api.quarantine.list.query({}),
    cluster.api.blocks.list.query(),
    cluster.api.applications.status.query(),
  ]);
  const { servers } = await cluster.status();
  return {
    balance: await balance(caller, CUSTOMER),
    versions: versions.length,
    incidents: events
      .flatMap((event) => (event.kind === "incident.opened" ? [String(event.about)] : []))
      .filter(isAboutFaults),
    quarantine: quarantine.items.map(({ state }) => state),
    hosts: hosts.length,
    breakers: breakers.filter(({ state }) => state === "open"),
    processes: servers.filter(({ component }) => component === "execution-server").map(({ pid }) => pid),
  };
}

/** A busy test machine raises incidents of its own. */
const isAboutFaults = (kind: string) => FAULT_INCIDENTS.includes(kind);

const quarantined = step(async () => {
  const { status } = await attack(cluster, { client: "mallory", address: "127.9.0.7" });
  expect(status).toBe(403);
  const { requestId } = await until(
    "the request",
    LIMIT_MS,
    async () => (await cluster.api.quarantine.list.query({})).items[0],
  );
  await cluster.ready(LIMIT_MS);
  const before = await observe();
  expect(before.incidents).not.toEqual([]);
  return { requestId, before };
});

async function replay(...flags: string[]) {
  const { requestId } = await quarantined();
  const { value, code } = await cluster.attempt("quarantine", "replay", requestId, ...flags);
  return { ...value, code };
}

/** @returns by how much each field would change */
const differences = ({ changes }: Json): Record<string, number> =>
  Object.fromEntries(changes.objects[0].fields.map(({ field, before, after }: Json) => [field, after - before]));

const onCurrent = check("on the current version it fails, and the diff shows the money that it makes", async () => {
  const result = await replay();
  expect(result).toMatchObject({ code: 1, outcome: "failed", check: "conserves", version: { role: "current" } });
  expect(differences(result)).toEqual({ "/checking": 4_997_500, "/savings": 2_500 });
  const { requestId } = await quarantined();
  const { stdout } = await cluster.command(["quarantine", "replay", requestId.slice(0, 12)]);
  expect(stdout).toMatch(/failed the check.*\nNothing took effect.*Reply: 200.*account\/7 +changed +\/checking/s);
  return `${result.durationMs} ms`;
});

const corrected = step(async () => folders.make(2, SAFE_MERGE));

const onCandidate = check("on a corrected candidate it passes", async () => {
  const result = await replay("--app", await corrected());
  expect(result).toMatchObject({ code: 0, outcome: "passed", version: { version: 2, role: "candidate" } });
  expect(differences(result)).toEqual({ "/checking": -2_500, "/savings": 2_500 });
  return `${result.durationMs} ms`;
});

const BROKEN: [string, Edit[], object][] = [
  [
    "lacks the operation",
    (["contract.ts", "execution.ts", "acceptance.ts"] as const).map((file) => ({
      file,
      from: '"import-statement"',
      to: '"import-lines"',
    })),
    { outcome: "invalid", sentence: expect.stringContaining("no operation import-statement") },
  ],
  [
    "rejects the input",
    [{ file: "contract.ts", from: "z.string().max(140)", to: "z.string().max(5)" }],
    { outcome: "invalid", sentence: expect.stringMatching(/invalid input: .*text/) },
  ],
  [
    "violates the sandbox and crashes",
    [
      beforeImport(
        "void process.env.API_KEY; await new Promise((resume) => setTimeout(resume, 100)); process.exit(3);",
      ),
    ],
    { outcome: "crashed" },
  ],
];

const onBroken = BROKEN.map(([what, edits, expected], index) =>
  check(`a candidate that ${what} gets a verdict that says so`, async () => {
    const result = await replay("--app", folders.make(3 + index, edits));
    expect(result).toMatchObject({ code: 1, changes: null, ...expected });
    return result.sentence;
  }),
);

const notLoading = check(
  "a candidate that does not load is refused, and the previous one stays",
  [onCandidate],
  async () => {
    const { candidate } = await cluster.api.applications.status.query();
    // It loads where it is bundled, but not in a worker.
    const fails = 'if (process.argv.join().includes("execution-worker")) throw new Error("no database");';
    const folder = folders.make(6, [{ file: "execution.ts", from: "export default", to: `${fails}\nexport default` }]);
    const { value } = await cluster.attempt("app", "check", folder);
    await expect(cluster.api.applications.loadCandidate.mutate({ hash: value.hash, reason })).rejects.toThrow(
      /could not be loaded on execution-server/,
    );
    expect((await cluster.api.applications.status.query()).candidate).toEqual(candidate);
    expect(await replay("--on", "candidate")).toMatchObject({ version: candidate, outcome: "crashed" });
  },
);

const untouched = check(
  "none of these replays had any effect, and each is in the audit log",
  [after([onCurrent, onCandidate, ...onBroken, notLoading])],
  async () => {
    expect(await observe()).toEqual((await quarantined()).before);
    expect(isLogged("sandbox violation in a dry run")).toBe(true);
    const value = await cluster.redoubt("audit", "list", "--action", "quarantine.replay");
    expect(JSON.stringify(value)).toMatch(
      /Replay request \w+ \(import-statement from mallory\) on version 2 \(candidate, \w+\): passed/,
    );
  },
);

function isLogged(text: string) {
  const folder = join(cluster.data, "logs");
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) =>
    /execution-server.*\.log$/.test(name),
  );
  return files.some((name) => readFileSync(join(folder, name), "utf8").includes(text)) || undefined;
}

const failover = check("a replay survives a failover of the regulator", [after([untouched])], async () => {
  const { requestId } = await quarantined();
  const slow = beforeImport('console.log("slow import"); await new Promise((resume) => setTimeout(resume, 4_000));');
  const title = 'title: "Import a statement of customer {customer}",';
  const patient = { file: "contract.ts", from: title, to: `${title} deadlineMs: 10_000,` } as Edit;
  const value = await cluster.redoubt("app", "candidate", folders.make(7, [...SAFE_MERGE, slow, patient]));
  const { servers } = await cluster.status();
  const primary = servers.find(({ component, role }) => component === "traffic-regulator" && role === "primary");
  const replaying = cluster.api.quarantine.replay.mutate({ requestId, version: value.hash, reason });
  await until("the handler's start", LIMIT_MS, () => isLogged("slow import"));
  process.kill(Number(primary?.pid), "SIGKILL");
  expect(await replaying).toMatchObject({ outcome: "passed" });
  const [now, { before }] = [await observe(), await quarantined()];
  expect([now.balance, now.processes]).toEqual([before.balance, before.processes]);
});

check(
  "a former candidate can be deployed, and the earlier version still be replayed on",
  [after([failover])],
  async () => {
    const { current } = await cluster.api.applications.status.query();
    await cluster.redoubt("app", "deploy", await corrected());
    expect((await cluster.api.applications.status.query()).candidate).toBeNull();
    expect(await replay()).toMatchObject({ outcome: "passed", version: { version: 2, role: "current" } });
    expect(await replay("--on", current.slice(0, 8))).toMatchObject({
      outcome: "failed",
      version: { role: "earlier" },
    });
    expect(await balance(caller, CUSTOMER)).toEqual((await quarantined()).before.balance);
  },
);

checkShutdown(cluster);
