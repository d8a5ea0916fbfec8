/** The step that erases a person, and the check that no later step brings the person back. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { searchFolder } from "../conduit/search.ts";
import { until } from "../harness/wait.ts";
import { FIRST_PASSWORD } from "./model.ts";
import { LIMIT_MS, POLL_MS, type Service } from "./service.ts";

const REPLICA_FOLDER = /\/state-replica-\d+\/journal$/;

/** A user takes another name, and the old one is erased, from the journal or the horizon's snapshot. */
export async function erase(service: Service): Promise<string> {
  const { erasures } = service.cluster.api;
  const { names } = service.model;
  const name = names.at(-1) ?? `${service.newName()}-name`;
  const credentials = { name, password: FIRST_PASSWORD };
  if (names.length === 0) await service.send("register", credentials, { bearer: "" }).then(() => names.push(name));
  const bearer = (await service.send("login", credentials, { bearer: "" })).body.token;
  await service.transfer(await service.deposit());
  const input = { name: `${service.newName()}-name` };
  const { body, key } = await service.send("rename", input, { bearer });
  expect(replicasWith(service, name), "before the erasure").not.toEqual([]);
  const { id } = await erasures.run.mutate({ selection: { objects: [`user/${body.id}`] }, reason: "lifecycle test" });
  const receipt = await until(
    "the receipt",
    LIMIT_MS,
    async () => (await erasures.show.query({ id })).receipt ?? false,
    POLL_MS,
  );
  await service.send("rename", input, { bearer, key, status: 410 });
  names.push(input.name);
  return `${receipt.versions} versions and ${receipt.requests} requests`;
}

/** The replicas that have the text in any of their files. */
function replicasWith({ cluster }: Service, text: string): string[] {
  const nodes = join(cluster.data, "nodes");
  const folders = readdirSync(nodes, { recursive: true, encoding: "utf8" }).filter((path) => REPLICA_FOLDER.test(path));
  return folders.filter((folder) => searchFolder(join(nodes, folder), [text]).found.flat().length > 0);
}

/** A replica may be compressing or dropping a segment, or be new and not have its files yet. */
export async function checkErased(service: Service): Promise<void> {
  const { names } = service.model;
  const isErased = (): boolean => {
    for (const [index, name] of names.entries())
      expect(replicasWith(service, name).length > 0, `a replica holds ${name}`).toBe(index === names.length - 1);
    return true;
  };
  await until("the erased names are gone", LIMIT_MS / 8, isErased, 4 * POLL_MS);
}
