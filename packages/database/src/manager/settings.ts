/** Cluster-wide settings, by name. The caller validates the shape of what it reads. */
import type { ClusterSetting } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { storableJson } from "./storable.ts";

/** Documents are large, so they are not listed with the other settings. */
export const DOCUMENT_PREFIX = "document:";

export class SettingRepository extends Repository {
  /** Undefined when it was never set. */
  async get(key: string): Promise<unknown> {
    return (await this.client.clusterSetting.findUnique({ where: { key } }))?.value;
  }

  async all(): Promise<ClusterSetting[]> {
    return this.client.clusterSetting.findMany({
      where: { NOT: { key: { startsWith: DOCUMENT_PREFIX } } },
      orderBy: { key: "asc" },
    });
  }

  async set(key: string, value: unknown, updatedBy: string, updatedAt: Date): Promise<void> {
    const data = { value: storableJson(value), updatedBy, updatedAt };
    await this.client.clusterSetting.upsert({ where: { key }, create: { key, ...data }, update: data });
  }

  async document(name: string): Promise<string | undefined> {
    return (await this.get(DOCUMENT_PREFIX + name)) as string | undefined;
  }

  /** @param json is stored as a string, so that every value in it stays as it is */
  setDocument(name: string, json: string, updatedBy: string, updatedAt: Date): Promise<void> {
    return this.set(DOCUMENT_PREFIX + name, json, updatedBy, updatedAt);
  }

  async removeDocument(name: string): Promise<void> {
    await this.client.clusterSetting.deleteMany({ where: { key: DOCUMENT_PREFIX + name } });
  }

  /** Sets the value unless it is already set, and returns the value in effect. */
  async ensure(key: string, value: unknown, updatedBy: string, updatedAt: Date): Promise<unknown> {
    const data = [{ key, value: storableJson(value), updatedBy, updatedAt }];
    await this.client.clusterSetting.createMany({ data, skipDuplicates: true });
    return this.get(key);
  }
}
