/**
 * Checks that an execution server that was never compromised is never confirmed faulty, by t+1 replicas or by
 * signatures. Effects of a lossy network or a frozen process (too few replicas reached, a late write) are not lies and
 * are ignored. So are reports from fewer replicas, which may be the faulty ones. Nor is a correct replica ever
 * confirmed faulty over a derived read.
 */
import type { Checker } from "../observation/observation.ts";

/** Acts that can occur without a Byzantine server. */
const ACCIDENTS: ReadonlySet<string> = new Set(["partial-multicast", "foreign-lease", "replayed-request"]);

export const checkAccusations: Checker = ({ accusations = [] }) =>
  accusations
    .filter(({ component, detail }) => component === "execution-server" || detail.includes("derived read"))
    .filter(({ confirmed, act }) => confirmed && !ACCIDENTS.has(act))
    .map(({ server, act, detail }) => ({
      invariant: "bystander",
      detail: `${server} is wrongly accused of ${act}: ${detail}`,
    }));
