/** Prometheus metrics; see metrics.ts. */
export { type LabelledValue, Metrics } from "./metrics.ts";
