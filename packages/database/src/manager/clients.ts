/** Clients of the protected service. Only hashes of their keys are stored. */
import { fail, ok, type Result } from "@redoubt/shared";
import { isUniqueViolation } from "../failures.ts";
import type { Client } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export interface NewClient {
  readonly id: string;
  readonly name: string;
  /** SHA-256 of the key, 64 hex digits. */
  readonly keyHash: string;
  readonly roles: readonly string[];
  readonly createdBy: string;
  readonly createdAt: Date;
}

export class ClientRepository extends Repository {
  /** Fails with `taken` when id, name or key is in use, also by a revoked client. */
  async add(client: NewClient): Promise<Result<Client, "taken">> {
    try {
      return ok(await this.client.client.create({ data: { ...client, roles: [...client.roles] } }));
    } catch (error) {
      if (isUniqueViolation(error)) return fail("taken");
      throw error;
    }
  }

  /** By name, revoked ones included. */
  async list(): Promise<Client[]> {
    return this.client.client.findMany({ orderBy: { name: "asc" } });
  }

  /** False when there is no such client or it was revoked before. */
  async revoke(name: string, at: Date): Promise<boolean> {
    const { count } = await this.client.client.updateMany({
      where: { name, revokedAt: null },
      data: { revokedAt: at },
    });
    return count === 1;
  }

  /** Returns the hash of the key it had; undefined when there is no such client, or it was revoked. */
  async changeKey(name: string, keyHash: string): Promise<string | undefined> {
    const before = await this.client.client.findUnique({ where: { name } });
    if (!before || before.revokedAt !== null) return undefined;
    const { count } = await this.client.client.updateMany({
      where: { name, keyHash: before.keyHash, revokedAt: null },
      data: { keyHash },
    });
    return count === 1 ? before.keyHash : undefined;
  }
}
