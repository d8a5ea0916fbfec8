/** `redoubt config`: the cluster settings that can change while it runs. */
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { currentConnection } from "../../remote/options.ts";
import { type CommonOptions, duration, subcommand } from "../shared-options.ts";

type Overview = Awaited<ReturnType<Administration["config"]["show"]["query"]>>;
type Values = Record<string, string[]>;

const POLL_MS = 500;
const WAIT_MS = 120_000;
/** The HTTPS port closes for a moment when its settings change. */
const SILENCE_MS = 10_000;
const FILES = /tls-(cert|key)$/;

/** Reads `NAME=VALUE …` or `NAME VALUE …`. A list takes several values, or one with commas. */
export function parseSettings(words: readonly string[], isLocal: boolean): Values {
  const [first = "", ...rest] = words;
  if (!first.includes("=") && rest.length === 0)
    throw new CommandFailure(`${first}: a value expected; none restores the default`, 2);
  const values = new Map<string, string[]>();
  for (const word of first.includes("=") ? words : rest.map((value) => `${first}=${value}`)) {
    const [, name, value] = /^([A-Za-z][A-Za-z-]*)=(.+)$/s.exec(word) ?? [];
    if (name === undefined || value === undefined)
      throw new CommandFailure(`${word}: NAME=VALUE expected; the value none restores the default`, 2);
    const isFile = FILES.test(name) && value !== "none";
    const given = /^(trust-proxy|admin-name)$/.test(name) ? value.split(/\s*,\s*/) : [value];
    values.set(name, [...(values.get(name) ?? []), ...(isFile && isLocal ? [resolve(value)] : given)]);
  }
  return Object.fromEntries(values);
}

export function registerConfig(program: Command): void {
  const config = program.command("config").description("show and change the cluster's settings");
  subcommand(config, "show", "show all settings, or print the value of one")
    .argument("[name]", "such as trust-proxy")
    .action(async (name: string | undefined, options: CommonOptions) => {
      const overview = await apiOf(options.data).config.show.query();
      if (name === undefined) show(overview, options);
      else showOne(overview, name, options);
      if (!options.json) notePending(overview);
    });
  subcommand(config, "set", "change settings together, and wait until the servers use them")
    .argument("<name=value...>", "repeat a name for a list; the value none restores the default")
    .option("--timeout <duration>", "how long to wait for the servers (default: 2m)", duration)
    .option("--no-wait", "return once the settings are saved")
    .action(async (words: string[], options: CommonOptions & { readonly timeout?: number; readonly wait: boolean }) => {
      const values = parseSettings(words, currentConnection().url === undefined);
      const { config } = apiOf(options.data);
      const saved = await config.set.mutate({ values });
      const overview = options.wait ? await awaitServers(config, saved, options.timeout ?? WAIT_MS) : saved;
      const changed = overview.settings.filter(({ name }) => name in values);
      show(options.json ? overview : { ...overview, settings: changed }, options);
      notePending(overview);
      if (options.wait && overview.pending.some(({ state }) => state !== "absent"))
        throw new CommandFailure("the settings are saved, but not every running server uses them yet");
    });
}

async function awaitServers(config: Administration["config"], first: Overview, limitMs: number): Promise<Overview> {
  const isUnderWay = ({ pending }: Overview): boolean =>
    pending.some(({ state }) => state === "waiting") && pending.every(({ state }) => state !== "blocked");
  let overview = first;
  const startedAt = performance.now();
  if (isUnderWay(first)) note(`saved; waiting for ${first.pending.map(({ server }) => server).join(", ")}`);
  for (let answeredAt = startedAt; isUnderWay(overview) && performance.now() - startedAt < limitMs;) {
    await pause(POLL_MS);
    try {
      overview = await config.show.query();
      answeredAt = performance.now();
    } catch (error) {
      if (performance.now() - answeredAt < SILENCE_MS) continue;
      throw new CommandFailure(
        `the settings are saved, but their use cannot be confirmed: ${(error as Error).message} (see docs/operate/settings.md#undoing-a-bad-value)`,
      );
    }
  }
  return overview;
}

function show(overview: Overview, { json }: CommonOptions): void {
  if (json) printJson(overview);
  else
    printTable(
      ["setting", "value", "changed by"],
      overview.settings.map((each) => [each.name, each.values.join(", ") || `(${each.default})`, each.changedBy ?? ""]),
    );
}

function showOne({ settings, pending }: Overview, name: string, { json }: CommonOptions): void {
  const setting = settings.find((each) => each.name === name);
  if (!setting) throw new CommandFailure(`${name}: one of ${settings.map((each) => each.name).join(", ")} expected`, 2);
  if (json) printJson({ ...setting, pending });
  else for (const value of setting.values) print(value);
}

function notePending({ pending }: Overview): void {
  for (const { server, detail } of pending) note(`${server} does not use the settings yet: ${detail}`);
}
