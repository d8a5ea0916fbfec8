/**
 * Manages the cluster's processes: starts them detached, records them under DATA/run, and watches, adopts, stops and
 * freezes them.
 */
export { isServerId, processesOfUser, SERVER_IDS } from "./enclosure.ts";
export { hostPid, processFamily, threadsOf } from "./process-family.ts";
export { isSameProcess, readProcessIdentity } from "./process-identity.ts";
export {
  isAlive,
  listProcessRecords,
  type ProcessRecord,
  readProcessRecord,
  recordOwnProcess,
  writeProcessRecord,
} from "./process-record.ts";
export { ProcessorReader, threadWaitedMs } from "./processor-reading.ts";
export {
  endLeftovers,
  freeze,
  freezeFamily,
  kill,
  killFamily,
  signalProcess,
  stop,
  thaw,
} from "./signals.ts";
export { type EnclosureStart, type ProcessEnd, type ProcessStart, ProcessSupervisor } from "./supervisor.ts";
