/** `redoubt isolate` and `redoubt isolated`: a server is frozen and kept for a closer look, and a clean one takes its place. */
import { createHash } from "node:crypto";
import { createWriteStream, existsSync, openSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { type Command, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import type { Access } from "../../data-folder.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

const BACK_LIMIT_MS = 120_000;
const POLL_MS = 250;
const MEGABYTE = 1_000_000;
const POLICIES = ["shut-down", "isolate"] as const;

type Archive = Awaited<ReturnType<Administration["isolation"]["show"]["query"]>>["archives"][number];

const sizeText = ({ bytes, failure }: Archive): string =>
  failure === null ? `${(bytes / MEGABYTE).toFixed(1)} MB` : `nothing: ${failure}`;

export function registerIsolate(program: Command): void {
  withCommonOptions(
    program
      .command("isolate")
      .description(
        "freeze a server, keep its memory, files and log for a closer look, and start a clean one in its place",
      )
      .argument("<server>", "an execution server, state replica or acceptance test server, such as execution-server-2")
      .option("--force", "also when requests cannot be decided without it", false)
      .option("--reason <text>", "for the audit log", "suspicion"),
  ).action(isolate);
  const isolated = program.command("isolated").description("what was kept of isolated servers");
  withCommonOptions(isolated.command("list").description("the archives there are, newest first")).action(list);
  withCommonOptions(
    isolated
      .command("export")
      .description("save an archive; it holds what clients told the server")
      .argument("<archive>", "as redoubt isolated list names it")
      .argument("[file]", "file to make; default: the archive's name, here"),
  ).action(save);
  withCommonOptions(
    isolated
      .command("policy")
      .description("what becomes of servers that are found at fault; without an option: what it is now")
      .addOption(new Option("--set <policy>", "from now on").choices(POLICIES)),
  ).action(policy);
}

async function isolate(
  server: string,
  { data, json, force, reason }: CommonOptions & { force: boolean; reason: string },
): Promise<void> {
  const archive = await administer(data, async (administration) => {
    const { archiveId } = await administration.isolation.isolate.mutate({ server, force, reason });
    return awaitArchive(administration, server, archiveId);
  });
  if (json) printJson(archive);
  else if (archive.failure === null) {
    print(`${server} was isolated, and a clean process has its place. Kept of it: ${sizeText(archive)}`);
    for (const missing of archive.leftOut) print(`not in it: ${missing}`);
    print(`Save it with: redoubt isolated export ${archive.archiveId}`);
  }
  if (archive.failure !== null)
    throw new CommandFailure(`${server} was replaced, and nothing kept: ${archive.failure}`);
}

/** Until what was kept is there and the server is up again. */
async function awaitArchive(administration: Administration, server: string, archiveId: string): Promise<Archive> {
  for (const limit = performance.now() + BACK_LIMIT_MS; performance.now() < limit; ) {
    const [{ archives, underWay }, { nodes }] = await Promise.all([
      administration.isolation.show.query(),
      administration.cluster.status.query(),
    ]);
    const archive = archives.find((each) => each.archiveId === archiveId);
    const isUp = nodes.some(({ servers }) => servers.some(({ name, state }) => name === server && state === "up"));
    if (archive && isUp && !underWay.includes(server)) return archive;
    await new Promise((resume) => setTimeout(resume, POLL_MS));
  }
  throw new CommandFailure(`${server} is not back after ${BACK_LIMIT_MS / 1000} s; redoubt status says why`);
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const shown = await administer(data, (administration) => administration.isolation.show.query());
  if (json) return printJson(shown);
  printTable(
    ["archive", "server", "since", "why", "by", "size"],
    shown.archives.map((archive) => {
      const { archiveId, server, isolatedAt, reason, by } = archive;
      return [archiveId, server, isolatedAt, reason, by, sizeText(archive)];
    }),
  );
}

async function save(archiveId: string, file: string | undefined, { data, json }: CommonOptions): Promise<void> {
  const path = resolve(file ?? `${archiveId}.tar.gz`);
  if (existsSync(path)) throw new CommandFailure(`${path} exists already; name another file`, 2);
  const saved = await administer(data, async (administration, access) => {
    const { archives } = await administration.isolation.show.query();
    const archive = archives.find((each) => each.archiveId === archiveId && each.failure === null);
    if (!archive) throw new CommandFailure(`there is no archive ${archiveId}; redoubt isolated list names them`);
    await download(access, archive, path);
    return { file: path, archiveId, bytes: archive.bytes, sha256: archive.sha256 };
  });
  if (json) return printJson(saved);
  print(`saved in ${path} (${(saved.bytes / MEGABYTE).toFixed(1)} MB), SHA-256 ${saved.sha256}
It holds what clients told the server; only you can read it (0600). Its last file, SHA256SUMS, has the hash of every other.`);
}

async function download({ url, token }: Access, { archiveId, sha256 }: Archive, path: string): Promise<void> {
  const answer = await fetch(`${url}/isolated/${archiveId}`, { headers: { authorization: `Bearer ${token}` } });
  if (!answer.ok || !answer.body) {
    const { error } = (await answer.json()) as { error: string };
    throw new CommandFailure(error);
  }
  const hash = createHash("sha256");
  const pieces = Readable.fromWeb(answer.body as Parameters<typeof Readable.fromWeb>[0]);
  try {
    await pipeline(
      pieces,
      async function* (source: AsyncIterable<Buffer>) {
        for await (const piece of source) {
          hash.update(piece);
          yield piece;
        }
      },
      createWriteStream(path, { fd: openSync(path, "wx", 0o600) }),
    );
    if (hash.digest("hex") !== sha256) throw new CommandFailure(`${archiveId} arrived damaged; try again`);
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  }
}

async function policy({ data, json, set }: CommonOptions & { set?: (typeof POLICIES)[number] }): Promise<void> {
  const now = await administer(data, async (administration) => {
    if (set) await administration.isolation.setPolicy.mutate({ policy: set });
    return (await administration.isolation.show.query()).policy;
  });
  if (json) printJson({ policy: now });
  else print(now === "isolate" ? "servers at fault are isolated" : "servers at fault are shut down");
}
