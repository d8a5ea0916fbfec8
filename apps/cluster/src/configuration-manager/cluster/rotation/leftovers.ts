/** Says what a rotation does, and which of this cluster's secrets it leaves to the operator. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { databasesOf, externalDatabases } from "../../../runtime/databases.ts";
import type { SecretGroup } from "../../storage/stored-rotation.ts";
import type { RotationTask } from "./types.ts";

const NAMES_MAX = 10;

export const EFFECTS: Readonly<Record<SecretGroup, string>> = {
  authority:
    "the certificate authority, all certificates, the node keys and the key that signs memberships and the audit log; remote administrators need the new ca/certificate.pem",
  "user-key": "the user key; end users' tokens and mailed codes are revoked, and their passwords stay valid",
  access:
    "the administration token and the console's keys; all API tokens, console sessions and password links are revoked",
  "alert-key": "the key that signs alert webhooks and unsubscribe links; add each webhook subscription again",
};

/** By file in `secrets/`. */
const OF_OTHER_SERVICES: Readonly<Record<string, string>> = {
  "smtp.json": "the mail server's password or OAuth secret",
  "sms.json": "the SMS provider's credentials",
  "xmpp.json": "the XMPP password",
  "heartbeat.json": "the heartbeat URL",
  "single-sign-on.json": "the single sign-on client secret",
  "effects.json": "the secrets of effects, calls and incoming webhooks",
};

export interface Holdings {
  readonly data: string;
  readonly cluster: ClusterFile;
  /** Of the last rotation. */
  readonly groups: readonly SecretGroup[];
  readonly clients: readonly string[];
  readonly hasAlertWebhooks: boolean;
}

const named = (names: readonly string[]): string =>
  names.slice(0, NAMES_MAX).join(", ") + (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "");

export function notReplaced({ data, cluster, groups, clients, hasAlertWebhooks }: Holdings): RotationTask[] {
  const external = Object.keys(externalDatabases(data));
  const hasBundled = databasesOf(cluster).some(({ name }) => !external.includes(name));
  const tlsKeys = [cluster.door?.tls?.key, cluster.remote?.tls?.key].filter((file) => file !== undefined);
  const services = Object.entries(OF_OTHER_SERVICES)
    .filter(([file]) => existsSync(join(dataLayout(data).secrets, file)))
    .map(([, subject]) => subject);
  const tasks: [isPresent: boolean, subject: string, action: string][] = [
    [clients.length > 0, `client keys (${named(clients)})`, "run redoubt client rotate NAME, and deploy each new key"],
    [
      hasAlertWebhooks && !groups.includes("alert-key"),
      "the key that signs alert webhooks",
      "run redoubt secret rotate alert-key, and add each webhook subscription again",
    ],
    [external.length > 0, `passwords of external databases (${named(external)})`, "change them at the database server"],
    [hasBundled, "passwords of bundled databases", "they work only on their own host; reinstall a compromised one"],
    [tlsKeys.length > 0, `TLS keys (${named(tlsKeys)})`, "replace the files, and have the old certificates revoked"],
    [services.length > 0, services.join("; "), "get new ones from each provider, and set them again"],
    [true, "console users' passwords, second factors and passkeys", "review redoubt user list, and reset them"],
    [true, "end users' passwords", "an intruder could read those that were sent, and guess others; ask for new ones"],
    [true, "the key of secret() digests", "it cannot be replaced, because the application's data holds the digests"],
    [true, "backups, their key file and storage credentials", "replace both, and take a new backup"],
  ];
  return tasks.filter(([isPresent]) => isPresent).map(([, subject, action]) => ({ subject, action }));
}
