/**
 * Every execution server serves stale reads: versions that were really written, even by itself, but are no longer the
 * newest. The acceptance test passes them; only the replicas' check against their newest versions catches them.
 */
import { bendingEntries, type SeededAdversaryFactory } from "@redoubt/adversary";
import { computeC1 } from "@redoubt/protocol";
import type { ChangeRecord, VersionReference } from "@redoubt/shared";
import { type Account, type BankInput, canonical } from "../../bank.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const CHANCE = 0.2;

const staleReads: SeededAdversaryFactory = (tools) => {
  const { hasher, random } = tools;
  const past = new Map<string, { readonly reference: VersionReference; readonly account: Account }>();
  /** Remembers the version before the one it writes now. */
  const learn = ({ writes, ticket }: ChangeRecord): void => {
    for (const write of writes) {
      const { object, number, epoch, bytes } = write;
      const reference = { object, number, epoch, c1: computeC1(hasher, write, ticket.body.requestId) };
      if (!past.has(object)) past.set(object, { reference, account: JSON.parse(bytes) as Account });
    }
  };
  const rewritten = (record: ChangeRecord): ChangeRecord => {
    const { accounts = [] } = JSON.parse(record.input) as BankInput;
    const object = record.reads[0]?.object;
    const old = object === undefined ? undefined : past.get(object);
    if (!old || accounts.length !== 1 || random() >= CHANCE) return record;
    const reply = canonical({ status: 200, body: { seen: { [old.reference.object]: old.account } } });
    return { ...record, reads: [old.reference], reply };
  };
  return {
    id: "S-stale",
    title: "reads answered from the past",
    bendMessage: bendingEntries(tools, (record) => {
      learn(record);
      return record.ticket.body.operation === "read" ? rewritten(record) : record;
    }),
  };
};

export function staleReaders(plan: WorldPlan): WorldPlan {
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3 },
    clients: namedClients("honest", 6, 40),
    faults: { network: CALM, events: [] },
    behavioursOf: (server, life) => (server.startsWith("execution-server") && life % 2 === 1 ? [staleReads] : []),
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
