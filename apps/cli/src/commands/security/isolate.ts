/** `redoubt server isolate` and `redoubt server archive`: freezes a server, archives it for forensics and replaces it. */
import { setTimeout as pause } from "node:timers/promises";
import { createHash } from "node:crypto";
import { createWriteStream, existsSync, openSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { type Command, Option } from "commander";
import { type Access, administer, type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { watchProgress } from "../../long-actions.ts";
import { note, print, printAdvice, printJson, printTable } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

const BACK_LIMIT_MS = 120_000;
const POLL_MS = 250;
const MEGABYTE = 1_000_000;
const POLICIES = ["shut-down", "isolate"] as const;

type Archive = Awaited<ReturnType<Administration["isolation"]["show"]["query"]>>["archives"][number];

const sizeText = ({ bytes, failure }: Archive): string =>
  failure === null ? `${(bytes / MEGABYTE).toFixed(1)} MB` : `no archive: ${failure}`;

export function registerIsolate(parent: Command): void {
  subcommand(
    parent,
    "isolate",
    "freeze a server, archive its memory, files and log for forensics, and start a clean replacement",
  )
    .argument("<server>", "an execution server, state replica or acceptance test server, such as execution-server-2")
    .option("--force", "proceed even if the cluster loses its quorum", false)
    .option("--reason <text>", "reason to record in the audit log", "suspicion")
    .action(isolate);
  const isolated = parent.command("archive").description("manage the forensic archives of isolated servers");
  subcommand(isolated, "list", "list archives, newest first").action(list);
  subcommand(isolated, "export", "save an archive to a file; it contains client data")
    .argument("<archive>", "archive name from redoubt server archive list")
    .argument("[file]", "file to create (default: ARCHIVE.tar.gz in the current folder)")
    .action(save);
  subcommand(isolated, "policy", "show or set whether faulty servers are shut down or isolated")
    .addOption(new Option("--set <policy>", "the new policy").choices(POLICIES))
    .action(policy);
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
    print(`${server} was isolated and replaced by a clean process. Archive size: ${sizeText(archive)}`);
    for (const missing of archive.leftOut) print(`not included: ${missing}`);
    printAdvice(`Save it with: redoubt server archive export ${archive.archiveId}`);
  }
  if (archive.failure !== null)
    throw new CommandFailure(`${server} was replaced, but no archive was created: ${archive.failure}`);
}

/** Waits until the archive exists and the server is up again. */
async function awaitArchive(administration: Administration, server: string, archiveId: string): Promise<Archive> {
  const progress = watchProgress(administration);
  for (let limit = performance.now() + BACK_LIMIT_MS; performance.now() < limit;) {
    const [{ archives, underWay }, { nodes }] = await Promise.all([
      administration.isolation.show.query(),
      administration.cluster.status.query(),
    ]);
    const archive = archives.find((each) => each.archiveId === archiveId);
    const isUp = nodes.some(({ servers }) => servers.some(({ name, state }) => name === server && state === "up"));
    if (archive && isUp && !underWay.includes(server)) return archive;
    if (await progress.poll(performance.now())) limit = performance.now() + BACK_LIMIT_MS;
    await pause(POLL_MS);
  }
  throw new CommandFailure(`${server} is still down after ${BACK_LIMIT_MS / 1000} s; see redoubt status`);
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const shown = await apiOf(data).isolation.show.query();
  if (shown.unreachable?.length > 0) note(`archives may be missing: no answer from ${shown.unreachable.join(", ")}`);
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
  if (existsSync(path)) throw new CommandFailure(`${path} already exists; choose another file name`, 2);
  const saved = await administer(data, async (administration, access) => {
    const { archives } = await administration.isolation.show.query();
    const archive = archives.find((each) => each.archiveId === archiveId && each.failure === null);
    if (!archive) throw new CommandFailure(`archive ${archiveId} not found; see redoubt server archive list`);
    await download(access, archive, path);
    return { file: path, archiveId, bytes: archive.bytes, sha256: archive.sha256 };
  });
  if (json) return printJson(saved);
  print(`saved to ${path} (${(saved.bytes / MEGABYTE).toFixed(1)} MB), SHA-256 ${saved.sha256}
The archive contains client data and is readable only by you (0600). Its last file, SHA256SUMS, lists the hashes of all the others.`);
}

async function download({ send }: Access, { archiveId, sha256 }: Archive, path: string): Promise<void> {
  const answer = await send(`/isolated/${archiveId}`);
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
    if (hash.digest("hex") !== sha256)
      throw new CommandFailure(`the download of ${archiveId} failed its checksum; try again`);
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
  else print(now === "isolate" ? "faulty servers are isolated" : "faulty servers are shut down");
}
