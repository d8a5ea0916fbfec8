export type {
  Answer,
  CallOptions,
  Client,
  ClientOptions,
  Held,
  NoAnswer,
  Outcome,
  RequestStatus,
  Service,
} from "./client.ts";
export { createClient } from "./client.ts";
export {
  driveLoad,
  type LoadOperation,
  type LoadOptions,
  type LoadResult,
  type LoadSummary,
  quantile,
  runLoad,
} from "./load.ts";
