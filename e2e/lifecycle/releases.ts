/** The steps that change the application's version. */
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { scratch } from "../harness/suite.ts";
import { newestFactors, type Release, unitsOf } from "./model.ts";
import type { Service } from "./service.ts";

export function folderOf(service: Service, release: Release): string {
  const folder = join(scratch.data, service.newName());
  cpSync(fileURLToPath(new URL("../applications/payments", import.meta.url)), folder, { recursive: true });
  writeFileSync(join(folder, "release.ts"), `export const release = ${JSON.stringify(release)};\n`);
  return folder;
}

/** After a rollback it brings the newest schema back. */
export async function deploy(service: Service, changes: Partial<Release> = {}): Promise<string> {
  const { model, cluster } = service;
  const version = model.releases.length + 1;
  model.active = { version, factors: newestFactors(model), order: model.active.order, ...changes };
  const { hash } = await cluster.redoubt("app", "deploy", folderOf(service, model.active));
  model.releases.push({ ...model.active, hash });
  return JSON.stringify(model.active);
}

export const upgrade = (service: Service): Promise<string> =>
  deploy(service, { factors: [...newestFactors(service.model), service.random.pick([1, 2])] });

export const buildIndex = (service: Service): Promise<string> =>
  deploy(service, { order: service.model.active.order === "balance" ? "-balance" : "balance" });

/** A version that counts in other units must be refused. */
export async function rollBack(service: Service): Promise<string> {
  const { model, cluster, random } = service;
  const fits = ({ factors }: Release): boolean => unitsOf(factors) === unitsOf(model.active.factors);
  const misreading = model.releases.findLast((release) => !fits(release));
  if (misreading) {
    const rollback = cluster.api.applications.rollback.mutate({ to: misreading.hash, reason: "lifecycle test" });
    await expect(rollback, "a rollback to other units").rejects.toThrow("cannot be rolled back");
  }
  const targets = () => model.releases.filter((release) => fits(release) && release.version !== model.active.version);
  if (targets().length === 0) await deploy(service);
  const { hash, ...target } = random.pick(targets());
  await cluster.redoubt("app", "rollback", "--to", hash);
  model.active = target;
  return `to version ${target.version}`;
}
