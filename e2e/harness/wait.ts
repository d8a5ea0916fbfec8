export { setTimeout as pause } from "node:timers/promises";
export { until } from "../../tooling/test/until.mjs";
