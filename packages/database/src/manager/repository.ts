import type { Prisma, PrismaClient } from "../generated/manager/client.ts";

/** The base of the classes that read and write the manager's tables. */
export abstract class Repository {
  protected readonly client: PrismaClient;

  constructor(client: PrismaClient) {
    this.client = client;
  }

  /**
   * Runs statements in one transaction, in order. Use it instead of `$transaction` with a list: Prisma caches the last
   * thousand of those lists, with all the values of their raw statements and `createMany`s.
   */
  protected atomically(
    statementsOf: (client: Prisma.TransactionClient) => readonly Prisma.PrismaPromise<unknown>[],
  ): Promise<void> {
    return this.client.$transaction(async (client) => {
      for (const statement of statementsOf(client)) await statement;
    });
  }
}
