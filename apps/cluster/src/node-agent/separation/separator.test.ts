/** Separates shell scripts in the place of servers. e2e/sandbox/separation.e2e.ts does it with a cluster. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import type { ServerOrder } from "@redoubt/shared";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  endLeftovers,
  isAlive,
  processesOfUser,
  ProcessSupervisor,
  readProcessIdentity,
} from "../../adapters/supervisor/index.ts";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import { dataLayout, SERVER_ENTRY } from "../../runtime/data-layout.ts";
import { writeKeys } from "../../runtime/identity-files.ts";
import { delegateToServer } from "../../workers/control-groups.ts";
import { SANDBOX_PROGRAMS, type SandboxPrograms } from "../../workers/sandbox.ts";
import { type Separated, Separator } from "./separator.ts";
import { programPaths, viewOf } from "./view.ts";

const works = (command: string, ...words: string[]): boolean => spawnSync(command, words).status === 0;
const canChangeUser = works(SANDBOX_PROGRAMS.setpriv, "--reuid=2010000000", "true");
const canMount = canChangeUser && works(SANDBOX_PROGRAMS.unshare, "--mount", "true");
const NO_ROOT = "needs root, with the right to change users and to mount";

const WITHOUT_MOUNTS = { unshare: "/no/unshare", bubblewrap: "/no/bwrap" };
const BUNDLE = "a".repeat(64);
const REPLICA: ServerOrder = {
  server: "state-replica-1",
  component: "state-replica",
  port: 1,
  desired: "running",
  incarnation: "1",
  settings: {},
};

const scratch = useScratch();
let data: string;
let dist: string;
let journal: string;

function put(file: string, text: string, mode = 0o600): void {
  mkdirSync(dirname(file), { recursive: true, mode: mode === 0o600 ? 0o700 : 0o755 });
  writeFileSync(file, text, { mode });
}

/** A folder as an earlier release left it, below one that only its owner can enter. */
beforeEach(() => {
  data = join(scratch.path, "it's a \\ #folder");
  dist = join(scratch.path, "redoubt/apps/cluster/dist");
  journal = dataLayout(data).journal("node-1", REPLICA.server);
  mkdirSync(join(data, "run"), { recursive: true });
  put(join(dist, SERVER_ENTRY), "", 0o644);
  put(join(data, "ca/key.pem"), "authority");
  put(join(data, "applications", BUNDLE, "manifest.json"), "bundle");
  put(join(journal, "0000000001.segment"), "own");
  put(join(data, "nodes/node-2/state-replica-2/journal/0000000001.segment"), "other", 0o644);
});

afterEach(async () => {
  await endLeftovers(join(data, "run"));
});

const separator = (programs: Partial<SandboxPrograms> = {}, isOff = false): Separator =>
  new Separator({ data, cluster: "test", node: "node-1", dist, isOff, programs: { ...SANDBOX_PROGRAMS, ...programs } });

/** Runs the script in the data folder, and returns its output. */
function run({ enclosure }: Separated, script: string): string {
  const [command = "", ...words] = [...(enclosure?.wrapper ?? []), "/bin/sh", "-c", `cd "$0"; ${script}`, data];
  return spawnSync(command, words, { cwd: "/", encoding: "utf8" }).stdout;
}

const READ_ALL = "cat ca/key.pem applications/*/manifest.json nodes/node-[12]/state-replica-[12]/journal/*";
const OWN = "nodes/node-1/state-replica-1";

for (const [name, programs, privateFiles] of [
  ["a private file system", {}, true],
  ["the host's file system", WITHOUT_MOUNTS, false],
] as const)
  test(`with ${name}, a replica reads its keys and bundles, and writes only to its journal`, async ({ skip }) => {
    skip(!canMount, NO_ROOT);
    if (!privateFiles) chmodSync(scratch.path, 0o755);
    const separated = await separator(programs).separate(REPLICA);
    expect(separated.separation).toMatchObject({ mechanism: "user", privateFiles });
    writeKeys(join(data, OWN, "tls"), "key", "certificate");
    expect(run(separated, `${READ_ALL} ${OWN}/journal/*.segment ${OWN}/tls/private-key.pem`)).toMatch(
      /^bundle(own)+key$/,
    );
    const folders = `. run applications ${OWN} ${OWN}/tls ${OWN}/journal`;
    expect(run(separated, `for each in ${folders}; do touch $each/new && echo $each; done`)).toBe(`${OWN}/journal\n`);
  });

test("each process has a new user id, and a link in the journal gives it nothing", async ({ skip }) => {
  skip(!canMount, NO_ROOT);
  const servers = separator();
  const first = await servers.separate(REPLICA);
  run(
    first,
    `ln -s "$0/ca/key.pem" ${OWN}/journal/link; touch "${OWN}/journal/$(printf '\\377')"; chmod 0 ${OWN}/journal`,
  );
  // A new agent repeats the trial, which the first process must not be able to fail.
  for (const next of [await servers.separate(REPLICA), await separator().separate(REPLICA)]) {
    expect(next.separation).toMatchObject({ mechanism: "user", privateFiles: true });
    expect(next.separation).not.toEqual(first.separation);
  }
  expect(readdirSync(journal)).toHaveLength(3);
  expect(statSync(join(data, "ca/key.pem")).uid).toBe(0);
  spawnSync("rm", ["-r", journal]);
});

test("a restarted replica can read and remove the history and the snapshots that it was working on", async ({
  skip,
}) => {
  skip(!canMount, NO_ROOT);
  const servers = separator();
  const folders =
    "history history/store history.complete/store history.moving/store history.replaced/supplied store/supplied";
  const inEach = (command: string) => `cd ${OWN}/journal; umask 077; for each in ${folders}; do ${command}; done`;
  run(await servers.separate(REPLICA), inEach("mkdir -p $each; printf x > $each/file"));
  expect(run(await servers.separate(REPLICA), `${inEach("cat $each/file")}; rm -r history* store`)).toBe("xxxxxx");
  expect(readdirSync(journal)).toHaveLength(1);
});

test("stopping the cluster removes the processes and temporary files of a server that has exited", async ({ skip }) => {
  skip(!canChangeUser, NO_ROOT);
  chmodSync(scratch.path, 0o755);
  const { enclosure } = await separator(WITHOUT_MOUNTS).separate(REPLICA);
  const left = `/var/tmp/redoubt-test-${enclosure?.userId}`;
  const supervisor = new ProcessSupervisor({ runDirectory: join(data, "run"), logDirectory: scratch.path, onEnd() {} });
  const script = `mkdir ${left}; touch ${left}/file; chmod 0 ${left}; setsid sleep 60 &`;
  const record = await supervisor.start({
    name: "server",
    command: "/bin/sh",
    arguments: ["-c", script],
    environment: {},
    enclosure,
  });
  supervisor.close();
  await waitUntil(() => !isAlive(record), "the server's exit");
  const living = (): number[] => processesOfUser(enclosure?.userId ?? -1).filter(readProcessIdentity);
  expect([living().length, existsSync(left)]).toEqual([1, true]);
  await endLeftovers(join(data, "run"));
  await waitUntil(() => living().length === 0, "the end of its last process");
  expect(existsSync(left)).toBe(false);
});

test("a server that no mechanism can separate gets its files back, and the reason is reported", async ({ skip }) => {
  skip(!canChangeUser, NO_ROOT);
  const reason = `the server cannot read ${join(dist, SERVER_ENTRY)}, and /no/bwrap is not installed`;
  expect(await separator(WITHOUT_MOUNTS).separate(REPLICA)).toEqual({ separation: { mechanism: "none", reason } });
  expect(statSync(join(journal, "0000000001.segment")).uid).toBe(0);
});

test("a journal with a segment that root has linked to another disk stays usable", async ({ skip }) => {
  skip(!canMount, NO_ROOT);
  put(join(scratch.path, "disk/segment"), "moved");
  symlinkSync(join(scratch.path, "disk/segment"), join(journal, "0000000002.segment"));
  const separated = await separator().separate(REPLICA);
  expect(run(separated, `cat ${OWN}/journal/0000000002.segment`)).toBe("moved");
  expect(separated.separation.mechanism).toBe("none");
});

for (const [mechanism, programs] of [
  ["user", {}],
  ["bubblewrap", { unshare: "/no/unshare", setpriv: "/no/setpriv" }],
] as const)
  test(`a running server (${mechanism}) sees host files that are replaced, created or removed`, async ({ skip }) => {
    skip(!canMount || !existsSync(SANDBOX_PROGRAMS.bubblewrap), `${NO_ROOT}, and bubblewrap`);
    const etc = join(scratch.path, "etc");
    put(join(etc, "hosts"), "old hosts\n", 0o644);
    put(join(etc, "gai.conf"), "old order\n", 0o644);
    const all = { ...SANDBOX_PROGRAMS, ...programs };
    const servers = new Separator({ data, cluster: "test", node: "node-1", dist, isOff: false, programs: all, etc });
    const { separation, enclosure } = await servers.separate(REPLICA);
    expect(separation.mechanism).toBe(mechanism);
    const print = "cat /etc/hosts /etc/resolv.conf /etc/gai.conf";
    const script = `${print}; read line; ${print}; echo x >> /etc/hosts || echo read-only`;
    const [command = "", ...words] = [...(enclosure?.wrapper ?? []), "/bin/sh", "-c", script];
    const server = spawn(command, words, { cwd: "/", stdio: ["pipe", "pipe", "ignore"] });
    let output = "";
    server.stdout.on("data", (chunk) => (output += chunk));
    await waitUntil(() => output.includes("old order"), "the first reading");
    put(join(etc, "hosts.new"), "new hosts\n", 0o644);
    renameSync(join(etc, "hosts.new"), join(etc, "hosts"));
    put(join(etc, "resolv.conf"), "new resolver\n", 0o644);
    rmSync(join(etc, "gai.conf"));
    servers.refreshHostFiles();
    server.stdin.end("\n");
    await once(server, "close");
    expect(output).toBe("old hosts\nold order\nnew hosts\nnew resolver\nread-only\n");
  });

test("separation can be turned off", async () => {
  const separation = { mechanism: "none", reason: "REDOUBT_SEPARATION is off" };
  expect(await separator({}, true).separate(REPLICA)).toEqual({ separation });
});

test("the view has no checkout as a whole, and hides a data folder among the programs", () => {
  const root = join(scratch.path, "redoubt");
  const inside = join(root, "apps/cluster/data");
  mkdirSync(join(inside, "ca"), { recursive: true });
  mkdirSync(join(root, "apps/cluster/keys"));
  symlinkSync(join(root, "apps/cluster/keys"), join(inside, "secrets"));
  expect(viewOf(programPaths(dist), inside, []).filter(({ path }) => path.startsWith(root))).toEqual([
    { path: join(root, "apps/cluster"), access: "read" },
    { path: inside, access: "hidden" },
    { path: join(root, "apps/cluster/keys"), access: "hidden" },
  ]);
});

test("a server's cgroup replaces those of its earlier processes, and no other server's", () => {
  const parent = join(scratch.path, "cgroup");
  mkdirSync(parent);
  const [first, other, second] = ["server-1", "server-10", "server-1"].map((name) =>
    delegateToServer(parent, name, undefined),
  );
  expect([first, other, second].map((group) => existsSync(dirname(group?.processesFile ?? "/")))).toEqual([
    false,
    true,
    true,
  ]);
});
