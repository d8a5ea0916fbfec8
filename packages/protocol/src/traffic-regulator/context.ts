/**
 * The state that all folders share (the current step, the settings and the manager's configuration), and helpers that
 * emit effects. Each folder declares its own state in its `state.ts`.
 */
import type { Epoch, MessagesTo, RegulatorConfigurationMessage, ServerName } from "@redoubt/shared";
import type { Applications } from "../applications.ts";
import { put, send } from "../core.ts";
import type { TrafficCounters } from "./traffic.ts";
import type {
  PublishedFact,
  RegulatedApplication,
  RegulatorRecord,
  RespondEffect,
  TrafficRegulatorDependencies,
  TrafficRegulatorEffect,
} from "./types.ts";

export interface Settings {
  readonly self: ServerName;
  readonly managers: readonly ServerName[];
  readonly configurationVersionMin: number;
  readonly clientDeadlineMs: number;
  /** How long replies are remembered, milliseconds since admission. */
  readonly windowMs: number;
  readonly keysMax: number;
  readonly pendingRequestsMax: number;
  readonly pendingRequestsPerClientMax: number;
}

export interface BaseContext {
  /** The current step: its clocks and output effects. */
  readonly step: { now: number; wall: number; effects: TrafficRegulatorEffect[] };
  readonly dependencies: TrafficRegulatorDependencies;
  readonly settings: Settings;
  /** The version that admits new requests. For an existing request, use its own version (`applicationOf`). */
  application: RegulatedApplication;
  readonly applications: Applications<RegulatedApplication>;
  /** The manager's configuration; undefined until it is known. */
  wanted: RegulatorConfigurationMessage | undefined;
  /** The epoch in which this regulator became primary; 0 until then. */
  epoch: Epoch;
  /** Another regulator took over: this one admits and dispatches nothing any more. */
  demoted: boolean;
  readonly traffic: TrafficCounters;
  /** Number of journal records, including those just appended. */
  records: number;
}

export const isPrimary = (regulator: Pick<BaseContext, "epoch" | "demoted">): boolean =>
  regulator.epoch > 0 && !regulator.demoted;

export function append(
  regulator: Pick<BaseContext, "step" | "records">,
  record: RegulatorRecord,
  durability: "written" | "synced" = "written",
): void {
  regulator.records += 1;
  put(regulator.step, { kind: "append", record, durability });
}

export function sendTo<Receiver extends keyof MessagesTo>(
  regulator: Pick<BaseContext, "step" | "traffic">,
  component: Receiver,
  to: ServerName,
  message: MessagesTo[Receiver],
): void {
  regulator.traffic.countEdge("traffic-regulator", component);
  put(regulator.step, send(component, to, message));
}

export function publish(regulator: Pick<BaseContext, "step">, fact: PublishedFact): void {
  put(regulator.step, { kind: "publish", fact });
}

export function respond(
  regulator: Pick<BaseContext, "step" | "traffic">,
  exchange: string,
  answer: Omit<RespondEffect, "kind" | "exchange">,
): void {
  regulator.traffic.countEdge("traffic-regulator", "client");
  if (answer.status >= 500) regulator.traffic.count("serverErrors");
  put(regulator.step, {
    kind: "respond",
    exchange,
    status: answer.status,
    headers: answer.headers,
    bodyText: answer.bodyText,
  });
}
