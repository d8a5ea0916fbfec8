const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** 1536 → "1.5 KiB". */
export function formatBytes(bytes: number): string {
  let [value, unit] = [bytes, 0];
  for (; value >= 1024 && unit < UNITS.length - 1; unit++) value /= 1024;
  return `${value.toFixed(unit === 0 ? 0 : 1)} ${UNITS[unit]}`;
}

const TYPED_UNITS = { TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6, B: 1 };

/** Bytes of "500MiB" or "1.5 TB", in either case. Undefined for other text, and for a number without a unit. */
export function parseBytes(typed: string): number | undefined {
  const [, count, name = ""] = /^(\d{1,16}(?:\.\d{1,3})?) ?([a-z]+)$/i.exec(typed.trim()) ?? [];
  const unit = Object.entries(TYPED_UNITS).find(([symbol]) => symbol.toLowerCase() === name.toLowerCase());
  const bytes = Math.round(Number(count) * (unit?.[1] ?? Number.NaN));
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** The exact size as one would type it: 1 610 612 736 → "1.5GiB". */
export function bytesText(bytes: number): string {
  const texts = Object.entries(TYPED_UNITS)
    .filter(([, unit]) => unit <= bytes)
    .map(([symbol, unit]) => `${Number((bytes / unit).toFixed(3))}${symbol}`);
  return texts.find((text) => parseBytes(text) === bytes) ?? `${bytes}B`;
}
