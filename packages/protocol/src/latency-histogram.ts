/** Latency histograms that can be added up over time. Bin n holds latencies up to 1.2^n ms; the last bin holds all longer ones. */
const GROWTH = 1.2;
export const LATENCY_BINS = 64;

export const latencyBinOf = (latencyMs: number): number =>
  latencyMs > 1 ? Math.min(LATENCY_BINS - 1, Math.ceil(Math.log(latencyMs) / Math.log(GROWTH))) : 0;

export const latencyBinLimitMs = (bin: number): number => GROWTH ** bin;
export const latencyBinMiddleMs = (bin: number): number => GROWTH ** (bin - 0.5);

/** The middle of the bin that holds the quantile: within 10 % of the true value above 1 ms. Null for an empty histogram. */
export function latencyQuantile(bins: readonly number[], share: number): number | null {
  const total = bins.reduce((sum, count) => sum + count, 0);
  let seen = 0;
  for (const [bin, count] of bins.entries()) {
    seen += count;
    if (count > 0 && seen >= total * share) return latencyBinMiddleMs(bin);
  }
  return null;
}
