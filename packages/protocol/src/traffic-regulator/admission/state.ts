/** What this room knows, and the regulator as far as it sees it: all of it but the manager's orders. */
import type { Regulator as WithWay } from "../lifecycle/index.ts";
import { ClientDirectory } from "./screening.ts";
import { UnqualifiedLimiter } from "./invalid-requests.ts";

export interface Door {
  readonly clients: ClientDirectory;
  readonly unqualified: UnqualifiedLimiter;
}

export interface Regulator extends WithWay {
  readonly door: Door;
}

export const openDoor = (): Door => ({ clients: new ClientDirectory(), unqualified: new UnqualifiedLimiter() });
