/** The steps that change history. */
import { expect } from "vitest";
import { until } from "../harness/wait.ts";
import { type Entry, passwordOf, type Repair, repairedEntries } from "./model.ts";
import { deploy } from "./releases.ts";
import { LIMIT_MS, POLL_MS, type Service } from "./service.ts";

const repairable = ({ model }: Service): Entry[] => repairedEntries(model, model.repairableFrom);

/** @param inEffect the model's repairs once this plan is applied */
async function apply(service: Service, id: number, inEffect: Repair[]): Promise<string> {
  const { cluster, model } = service;
  const { show, applyPlan } = cluster.api.repairs;
  const leave = async (state: string, next: string) => {
    const probe = () => show.query({ id }).then((plan) => plan.state !== state && plan);
    const plan = await until(`repair ${id} is ${next}`, LIMIT_MS, probe, POLL_MS);
    expect(plan.state, plan.notice ?? "").toBe(next);
    return plan;
  };
  const { counts, requests } = await leave("planning", "planned");
  expect(requests.filter(({ outcome }) => outcome === "conflict")).toEqual([]);
  const password = passwordOf(model);
  Object.assign(model, { repairs: inEffect, lastPlan: id });
  if (passwordOf(model) !== password) expect.soft(counts.revertedAccounts, "the plan's warning of a password").toBe(1);
  await applyPlan.mutate({ id, reason: "lifecycle test", sendNewEffects: true });
  await leave("applying", "applied");
  // An undo that was planned before the new effects are delivered would need another review.
  await service.delivered();
  return `${counts.removed} removed, ${counts.reexecuted} re-executed, ${counts.objects} objects`;
}

async function select(service: Service, entries: readonly Entry[], fee?: number): Promise<string> {
  const requestIds = entries.map(({ requestId }) => requestId);
  const { id } = await service.cluster.api.repairs.plan.mutate({ selection: { requestIds }, redo: fee !== undefined });
  const { repairs, horizons } = service.model;
  return apply(service, id, [...repairs, { id, requestIds, horizons, fee, canBeUndone: true }]);
}

/** Removes a deposit and, if there is one, a change of the password. */
export function repair(service: Service): Promise<string> {
  const entries = ["deposit", "password"].flatMap((kind) => {
    const candidates = repairable(service).filter((entry) => entry.kind === kind);
    return candidates.length > 0 ? [service.random.pick(candidates)] : [];
  });
  return select(service, entries);
}

/** Gives an invoice the active version's fee. */
export async function redo(service: Service): Promise<string> {
  const { model, random } = service;
  const wrong = () =>
    repairable(service).filter((entry) => entry.kind === "invoice" && entry.fee !== model.active.version);
  if (wrong().length === 0) await deploy(service);
  return select(service, [random.pick(wrong())], model.active.version);
}

export async function undo(service: Service): Promise<string> {
  const { model, cluster, random } = service;
  const candidates = () => model.repairs.filter(({ canBeUndone }) => canBeUndone);
  if (candidates().length === 0) await repair(service);
  const undone = random.pick(candidates());
  const { id } = await cluster.api.repairs.undo.mutate({ id: undone.id });
  return apply(
    service,
    id,
    model.repairs.filter((each) => each !== undone),
  );
}
