/** Tokens for the administration API. Only their hashes are stored. */
import { fail, ok, type Result } from "@redoubt/shared";
import { isUniqueViolation } from "../failures.ts";
import type { ApiToken } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";

export type ApiTokenRow = ApiToken;

export class ApiTokenRepository extends Repository {
  /** Fails with `taken` when the name is in use, also by a revoked token. */
  async add(token: Omit<ApiToken, "lastUsedAt" | "revokedAt">): Promise<Result<ApiToken, "taken">> {
    try {
      return ok(await this.client.apiToken.create({ data: token }));
    } catch (error) {
      if (isUniqueViolation(error)) return fail("taken");
      throw error;
    }
  }

  /** Includes revoked and expired tokens. */
  async list(): Promise<ApiToken[]> {
    return this.client.apiToken.findMany();
  }

  /** A token that is already revoked keeps its revocation time. */
  async revoke(name: string, at: Date): Promise<void> {
    await this.client.apiToken.updateMany({ where: { name, revokedAt: null }, data: { revokedAt: at } });
  }

  async recordUse(name: string, at: Date): Promise<void> {
    await this.client.apiToken.updateMany({ where: { name }, data: { lastUsedAt: at } });
  }
}
