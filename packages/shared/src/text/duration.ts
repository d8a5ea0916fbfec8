/** Durations as people read and type them, the same in pages, alerts and commands. */

/** 850 → "850 ms", 1500 → "1.5 s", 250000 → "4 m 10 s", 90000000 → "1 d 1 h". */
export function formatDuration(durationMs: number): string {
  if (durationMs < 1000) return `${Math.round(durationMs)} ms`;
  if (durationMs < 10_000) return `${(durationMs / 1000).toFixed(1)} s`;
  const seconds = Math.floor(durationMs / 1000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return pair(seconds, 60, "m", 1, "s");
  if (seconds < 86_400) return pair(seconds, 3600, "h", 60, "m");
  return pair(seconds, 86_400, "d", 3600, "h");
}

function pair(seconds: number, large: number, largeUnit: string, small: number, smallUnit: string): string {
  const rest = Math.floor((seconds % large) / small);
  return rest === 0
    ? `${Math.floor(seconds / large)} ${largeUnit}`
    : `${Math.floor(seconds / large)} ${largeUnit} ${rest} ${smallUnit}`;
}

/** Case matters: 6M could mean months. */
const UNITS = [
  { symbol: "w", words: /^weeks?$/, ms: 604_800_000 },
  { symbol: "d", words: /^days?$/, ms: 86_400_000 },
  { symbol: "h", words: /^(hour|hr)s?$/, ms: 3_600_000 },
  { symbol: "m", words: /^min(ute)?s?$/, ms: 60_000 },
  { symbol: "s", words: /^sec(ond)?s?$/, ms: 1_000 },
  { symbol: "ms", words: /^milliseconds?$/, ms: 1 },
] as const;
const PART = /(\d{1,12}(?:\.\d{1,3})?) ?([a-z]+) ?/gy;

/** Milliseconds of "6h", "1.5d", "1h30m" or "2 weeks". Undefined for other text, and for any number but 0 without a unit. */
export function parseDuration(typed: string): number | undefined {
  const text = typed.trim();
  if (text === "0") return 0;
  if (text === "" || text.replace(PART, "") !== "") return undefined;
  let total = 0;
  for (const [, count, name = ""] of text.matchAll(PART)) {
    const unit = UNITS.find(({ symbol, words }) => symbol === name || words.test(name));
    if (!unit) return undefined;
    total += Math.round(Number(count) * unit.ms);
  }
  return Number.isSafeInteger(total) ? total : undefined;
}

/** The exact duration as one would type it: 5 400 000 → "90m". */
export function durationText(durationMs: number): string {
  const unit = UNITS.slice(1).find(({ ms }) => durationMs % ms === 0);
  return durationMs === 0 || !unit ? String(durationMs) : `${durationMs / unit.ms}${unit.symbol}`;
}

/** A setting whose name ends in `Ms` also takes a duration. Any other value is returned as it is. */
export const settingValue = (name: string, typed: string): string =>
  name.endsWith("Ms") ? String(parseDuration(typed) ?? typed) : typed;

/** The reverse of `settingValue`. */
export const settingText = (name: string, value: string): string =>
  name.endsWith("Ms") && /^\d+$/.test(value) ? durationText(Number(value)) : value;
