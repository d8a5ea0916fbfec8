/** The whole regulator: what every room works with, each room's own part, and what only this folder's own files know. */
import { LIMITS } from "@redoubt/shared";
import { Applications } from "../applications.ts";
import { openBlame } from "./attribution/index.ts";
import type { Settings } from "./context.ts";
import { openDoor, type Regulator as WithDoor } from "./admission/index.ts";
import { openLeases } from "./leases/index.ts";
import { RequestLogs } from "./logs/index.ts";
import { TrafficCounters } from "./traffic.ts";
import type { TrafficRegulatorConfiguration, TrafficRegulatorDependencies } from "./types.ts";
import { advance, dispatchWaiting, enterWaiting, KeyQuota, openWay } from "./lifecycle/index.ts";

export interface Regulator extends WithDoor {
  /** Orders of the manager carried out already, newest last. */
  readonly orders: Set<string>;
  /** The journal is taken in; before that nothing is done. */
  started: boolean;
}

const CLIENT_DEADLINE_MS = 10_000;
const VERIFIED_IN_MEMORY_MAX = 50_000;

const settingsOf = (configuration: TrafficRegulatorConfiguration): Settings => ({
  self: configuration.self,
  managers: configuration.managers ?? ["configuration-manager-1"],
  windowMs: configuration.windowMs ?? LIMITS.idempotencyWindowMs,
  clientDeadlineMs: configuration.clientDeadlineMs ?? CLIENT_DEADLINE_MS,
  pendingRequestsMax: configuration.pendingRequestsMax ?? LIMITS.pendingRequestsMax,
  pendingRequestsPerClientMax: configuration.pendingRequestsPerClientMax ?? LIMITS.pendingRequestsPerClientMax,
});

export function openRegulator(
  dependencies: TrafficRegulatorDependencies,
  configuration: TrafficRegulatorConfiguration,
): Regulator {
  const { masters, application } = configuration;
  const settings = settingsOf(configuration);
  const requestsMax = configuration.requestsPerClientPerWindowMax ?? LIMITS.requestsPerClientPerWindowMax;
  const regulator: Regulator = {
    turn: { now: 0, wall: 0, effects: [] },
    dependencies,
    settings,
    application,
    applications: new Applications(application, configuration.otherVersions),
    wanted: undefined,
    epoch: 0,
    demoted: false,
    traffic: new TrafficCounters(),
    records: 0,
    logs: new RequestLogs(dependencies.hasher, configuration.verifiedInMemoryMax ?? VERIFIED_IN_MEMORY_MAX),
    leases: openLeases(dependencies, masters, configuration.overload),
    blame: openBlame({
      advance: (request, event) => advance(regulator, request, event),
      wait: (request) => enterWaiting(regulator, request),
      dispatchWaiting: () => dispatchWaiting(regulator),
    }),
    way: openWay(new KeyQuota(settings.windowMs, requestsMax)),
    door: openDoor(),
    orders: new Set(),
    started: false,
  };
  return regulator;
}
