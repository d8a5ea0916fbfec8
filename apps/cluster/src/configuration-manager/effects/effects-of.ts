/** Connects the effects to the rest of the manager. */
import type { Pacer } from "@redoubt/delivery";
import { inert } from "@redoubt/shared";
import { readUserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import type { MailServer } from "../alerts/senders/mail-server.ts";
import type { ApplicationVersions } from "../application/versions/application-versions.ts";
import type { Incidents } from "../incidents/records/incidents.ts";
import type { BaseParts } from "../links/base-parts.ts";
import { Effects } from "./effects.ts";
import { refusedWebhooksOf } from "./refused-webhooks.ts";

interface Parts extends BaseParts<"server" | "cluster" | "regulator" | "registry"> {
  readonly incidents: Incidents;
  readonly senders: { readonly mail: MailServer; readonly pacer: Pacer };
  readonly applications: ApplicationVersions;
}

export const effectsOf = (
  { server, cluster, incidents, senders, regulator, registry, applications }: Parts,
  restoredAt: number | undefined,
): Effects =>
  new Effects({
    secretsFolder: server.layout.secrets,
    restoredAt,
    incidents,
    sendMail: (message, from, mask) => senders.mail.send(message, "effect", from, mask),
    pacer: senders.pacer,
    codeMails: {
      readKeys: () => readUserKeys(server.layout.userKey),
      print: cluster.development
        ? ({ to, subject, text }) =>
            server.log.info(
              { operation: "mail", text: inert(`To: ${to}\nSubject: ${subject}\n${text}`) },
              "application output",
            )
        : undefined,
    },
    send: (message) => server.send(regulator.name, message),
    sendSecrets: (to, message) => server.send(to, message),
    refused: () => refusedWebhooksOf(registry),
    versions: () => applications.deployed,
    contractOf: (version) => applications.contractOf(version),
  });
