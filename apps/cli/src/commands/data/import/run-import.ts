/** Runs `redoubt data import`: connects the file, the cluster, the saved progress and the file of rejected rows. */
import { createHash } from "node:crypto";
import { createReadStream, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { ContractJson } from "@redoubt/application/internal";
import { createClient } from "@redoubt/client";
import { apiOf } from "../../../administration.ts";
import { readSecret } from "../../../arguments/input-files.ts";
import { defaultClientKey } from "../../../default-client.ts";
import { CommandFailure } from "../../../failure.ts";
import { note, printJson, printResult } from "../../../output.ts";
import { currentConnection } from "../../../remote/options.ts";
import { bundle, lineOf } from "../../application/app-bundle.ts";
import { type Rejection, sendRows } from "./batches.ts";
import { openCsv } from "./csv.ts";
import { openJsonLines } from "./json-lines.ts";
import type { ImportOptions } from "./options.ts";
import { ProgressFiles } from "./progress-files.ts";
import type { Source } from "./source.ts";
import { Target } from "./target.ts";
import { zoneFormat } from "./times.ts";
import { verdictOf } from "./verdict.ts";

const RETRY_FOR_MS = 120_000;
const PROGRESS_MS = 2_000;
const REASONS_SHOWN = 10;
/** The pause after a batch, as a share of its duration, leaves the cluster to other requests. */
const PAUSE_SHARE = 0.5;

function checkTimeZone(zone: string): void {
  try {
    zoneFormat(zone);
  } catch {
    throw new CommandFailure("--time-zone: expected a name such as UTC or Europe/Berlin", 2);
  }
}

async function contractOf({ app, data }: ImportOptions): Promise<ContractJson> {
  if (app === undefined) return JSON.parse(await apiOf(data).data.contract.query()) as ContractJson;
  const out = mkdtempSync(join(tmpdir(), "redoubt-app-"));
  try {
    const made = await bundle(app, out, 1);
    if (!made.ok) throw new CommandFailure(`--app is refused:\n${made.problems.map(lineOf).join("\n")}`);
    return JSON.parse(readFileSync(join(out, made.hash, "contract.json"), "utf8")) as ContractJson;
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}

export async function runImport(file: string, options: ImportOptions): Promise<void> {
  if (!statSync(file, { throwIfNoEntry: false })?.isFile()) throw new CommandFailure(`${file} is not a file`, 2);
  if (options.app !== undefined && !options.dryRun) throw new CommandFailure("--app needs --dry-run", 2);
  if (options.timeZone !== undefined) checkTimeZone(options.timeZone);
  const target = new Target(await contractOf(options), options.operation, options.rows, options.set ?? []);
  const format = options.format ?? (/\.(jsonl|ndjson|json)$/i.test(file) ? "jsonl" : "csv");
  const source = format !== "jsonl" ? await openCsv(file, target, options) : openJsonLines(file, target, options);
  // A file that cannot be read to its end is refused before anything is sent.
  let total = source.count ?? 0;
  if (source.count === undefined) for await (const _ of source.rows()) total++;
  const { rejected, rejectedFiles } = await (options.dryRun
    ? preview(source, target)
    : send(file, source, target, total, options));
  for (const text of source.notes) note(text);
  const accepted = total - rejected;
  const rejectedFile = rejectedFiles[0] ?? null;
  const where = rejectedFile === null ? "" : `; correct and import ${rejectedFiles.join(" and ")}`;
  const text = `${accepted} rows ${options.dryRun ? "are valid" : "imported"}, ${rejected} rejected${where}`;
  const result = {
    rows: total,
    accepted,
    rejected,
    rejectedFile,
    rejectedFiles,
    dryRun: options.dryRun,
    notes: [...source.notes],
  };
  printResult(options.json, result, text);
  if (rejected > 0) throw new CommandFailure("");
}

const reasonOf = ({ source, reason }: Rejection): string => `line ${source.line}: ${reason}`;

async function preview(source: Source, target: Target) {
  const progress = { done: 0, rejected: 0, size: 1, closed: 0 };
  await sendRows(source.rows(), target, progress, {
    async send(input) {
      printJson(JSON.parse(input));
      return { kind: "imported", ms: 0 };
    },
    save(_, rejected) {
      for (const each of rejected) note(reasonOf(each));
    },
  });
  return { rejected: progress.rejected, rejectedFiles: [] };
}

async function send(file: string, source: Source, target: Target, total: number, options: ImportOptions) {
  const { data, keyFile, clientUrl } = options;
  if (currentConnection().url !== undefined && (keyFile === undefined || clientUrl === undefined))
    throw new CommandFailure("a remote cluster needs --client-url and --key-file", 2);
  const key = readSecret("--key-file", keyFile) ?? (await defaultClientKey(data));
  const url = clientUrl ?? (await apiOf(data).cluster.settings.query()).clientUrl;
  const files = await ProgressFiles.open(file, await fingerprintOf(file, key, options), source.rejectedHeader, note);
  const { saved } = files;
  const client = createClient({ url, key, attemptLimitMs: 15_000 });
  let shownAt = performance.now();
  try {
    await sendRows(source.rows(), target, saved, {
      async send(input, batch) {
        const call = { idempotencyKey: `import-${saved.id}-${batch}`, deadlineMs: RETRY_FOR_MS };
        const outcome = await client.callText(target.operation, input, call);
        await pause(Math.min(5_000, PAUSE_SHARE * outcome.latencyMs));
        return verdictOf(outcome);
      },
      save(_, rejected) {
        files.save(rejected.map((each) => each.source.rejected(reasonOf(each))).join(""));
        if (saved.rejected - rejected.length < REASONS_SHOWN)
          for (const each of rejected.slice(0, REASONS_SHOWN)) note(reasonOf(each));
        if (performance.now() - shownAt < PROGRESS_MS) return;
        shownAt = performance.now();
        note(`${saved.done} of ${total} rows, ${saved.rejected} rejected`);
      },
    });
  } catch (error) {
    note(`${saved.done} of ${total} rows are done; the same command continues from there`);
    throw error;
  } finally {
    client.close();
  }
  return { rejected: saved.rejected, rejectedFiles: files.rejectedFiles };
}

async function fingerprintOf(file: string, key: string, options: ImportOptions): Promise<string> {
  const { operation, rows, set, format, encoding, decimal, dateOrder } = options;
  const hash = createHash("sha256").update(
    JSON.stringify([key, operation, rows, set, format, encoding, decimal, dateOrder]),
  );
  // Without these, the fingerprint is the one that release 0.2.0 saved.
  const further = [options.columns, options.timeZone, options.text, options.null];
  if (further.some((each) => each !== undefined)) hash.update(JSON.stringify(further));
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  return hash.digest("hex");
}
