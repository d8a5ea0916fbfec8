/** The parts of the servers that the benchmarks in bench/src measure on their own. Not a public API. */
export { DiskStore } from "./adapters/store/disk-store.ts";
export { requiredEdits } from "@redoubt/application/internal";
export { locateRecord, openJournal } from "./adapters/journal/index.ts";
export { decodeSegmentHeader } from "./adapters/journal/segments/segment-format.ts";
export { type PostgresSettings, startPostgres } from "./adapters/postgres/index.ts";
export { bundleApplication, bundleProblemText } from "./applications/bundle-application.ts";
export type { LoadedApplication } from "./applications/load-application.ts";
export { createHasher } from "./runtime/hasher.ts";
export { recordCodec } from "./runtime/record-codec.ts";
export { findVersions, objectHeads, objectHistory, requestHistory } from "./state-master/database/metadata-explorer.ts";
export { MetadataRetention } from "./state-master/database/metadata-retention.ts";
export { packSlot } from "./state-master/database/slot-payload.ts";
export { createExecutionPool, type ExecutionPool } from "./workers/index.ts";
export { processCpuMs } from "./workers/process-cpu.ts";
