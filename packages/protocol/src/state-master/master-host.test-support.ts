/** What a test keeps of one state master: its core while it runs, and its journal and database, which survive a crash. */
import type { ServerName } from "@redoubt/shared";
import type { ApplyEffect, StateMaster, StateMasterRecord } from "./types.ts";

export interface MasterHost {
  readonly server: ServerName;
  core: StateMaster | undefined;
  durable: StateMasterRecord[];
  applied: ApplyEffect[];
  /** What its database holds, in slot order. */
  database: ApplyEffect[];
  isDatabaseUp: boolean;
  databaseAt: number;
  identity: string | undefined;
}

export const emptyHost = (server: ServerName): MasterHost => ({
  server,
  core: undefined,
  durable: [],
  applied: [],
  database: [],
  isDatabaseUp: true,
  databaseAt: 0,
  identity: undefined,
});
