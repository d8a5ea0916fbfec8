import type { PrismaClient } from "../generated/manager/client.ts";

/** The base of the classes that read and write the manager's tables. */
export abstract class Repository {
  protected readonly client: PrismaClient;

  constructor(client: PrismaClient) {
    this.client = client;
  }
}
