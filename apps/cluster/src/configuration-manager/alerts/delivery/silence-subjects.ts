/** Refuses a silence that could match no alert, because its author would believe that the alerts are off. */
import { nearestName } from "@redoubt/application/internal";
import { COMPONENTS, isEndUser, isSystemPrincipal, parseIpAddress } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";

/** Subjects of incidents that every cluster can have. */
const FIXED = [
  "application",
  "auth",
  "backups",
  "certificates",
  "clients",
  "cluster",
  "heartbeat",
  "history",
  "kubernetes",
  "manager",
  "service",
  ...COMPONENTS,
];
/** Paths, repairs, signatures and the masters' databases. */
const BY_FORM = /^(\/|s3:\/\/|repair \d+$|signature \S+$|master-\d+$)/;

export interface Subjects {
  /** Of nodes, servers, clients, operations and effects. */
  readonly names: () => Promise<readonly string[]>;
  readonly hasIncident: (subject: string) => Promise<boolean>;
}

export async function checkSubject(about: string, subjects: Subjects): Promise<void> {
  const isSender = isEndUser(about) || isSystemPrincipal(about) || parseIpAddress(about.replace(/\/64$/, ""));
  if (isSender || BY_FORM.test(about)) return;
  const names = [...(await subjects.names()), ...FIXED];
  if (names.includes(about) || (await subjects.hasIncident(about))) return;
  const nearest = nearestName(about, names);
  const advice = nearest === undefined ? "" : ` Did you mean ${nearest}?`;
  throw new AdministrationError(
    "not-found",
    `No node, server, client, operation or subject of an incident is called ${about}.${advice}`,
    "about",
  );
}
