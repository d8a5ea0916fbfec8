import { LIMITS } from "./limits.ts";

const DAY_MS = 24 * 60 * 60_000;
const MIB = 1024 * 1024;

/** The defaults of `redoubt up --setting`, apart from the memory budgets. docs/reference/configuration.md explains each. */
export const SETTING_DEFAULTS = {
  scrubPeriodMs: 7 * DAY_MS,
  scrubBytesPerSecond: 4 * MIB,
  transferBytesPerSecond: 128 * MIB,
  keepSegments: 1,
  retentionMs: undefined,
  acceptanceFaultsTolerated: 0,
  auditPercent: 2,
  metadataRetentionMs: 30 * DAY_MS,
  erasureDelayMs: 30 * DAY_MS,
  rejuvenationMs: DAY_MS,
  blockMs: 7 * DAY_MS,
  exactSignaturesOnly: 0,
  idempotencyWindowMs: LIMITS.idempotencyWindowMs,
};
