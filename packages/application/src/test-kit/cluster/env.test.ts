import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { transformSync } from "esbuild";
import { expect, it } from "vitest";

const { code } = transformSync(readFileSync(new URL("env.ts", import.meta.url), "utf8"), { loader: "ts" });
const OBSERVE = `
const at = new Date("2026-06-10T23:30:00Z");
console.log(JSON.stringify([
  at.getDate(), String(at), at.toTimeString(), at.toLocaleString(), at.toLocaleDateString("xx"), at.toLocaleTimeString("fr"),
  new Date("2026-06-10T12:00").getTime(), [1234.5, 1234n].toLocaleString(), "I".toLocaleLowerCase(), "ç".localeCompare("cz"),
  Intl.DateTimeFormat().resolvedOptions(), new Intl.ListFormat().format(["a", "b"]), navigator.language,
  at.toTemporalInstant().toLocaleString(), Temporal.PlainDate.from("2026-06-10").toLocaleString(), Temporal.Now.timeZoneId(),
  new Intl.NumberFormat() instanceof Intl.NumberFormat,
]));`;

const observed = (env: Record<string, string>, before = ""): string =>
  execFileSync(process.execPath, ["--input-type=module", "-e", before + OBSERVE], { env, encoding: "utf8" });

it("shows application code the time zone and locale of a worker, on any host", { timeout: 30_000 }, () => {
  const host = { TZ: "Pacific/Chatham", LANG: "tr_TR.UTF-8" };
  const inWorker = observed({ TZ: "UTC" });
  expect(observed(host)).not.toBe(inWorker);
  expect(observed(host, `${code}; useClusterTimeZoneAndLocale();`)).toBe(inWorker);
});
