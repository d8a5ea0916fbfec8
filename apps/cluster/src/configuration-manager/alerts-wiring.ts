/** Connects the alerts to the manager's other parts. */
import { join } from "node:path";
import type { AlertSubscription } from "@redoubt/database";
import { readDatabaseRecord } from "../runtime/identity/database-record.ts";
import { inStep } from "../runtime/in-step.ts";
import type { People } from "./access/people/people.ts";
import { type ApiTokens, TOKEN_ACTOR } from "./access/tokens/api-tokens.ts";
import { AlertSenders } from "./alerts/delivery/alert-senders.ts";
import { Alerts } from "./alerts/delivery/alerts.ts";
import { DirectAlerts } from "./alerts/delivery/direct-alerts.ts";
import { SUBSCRIBERS_SETTING, Subscribers } from "./alerts/delivery/subscribers/subscribers.ts";
import { consoleAddressOf } from "./alerts/senders/console-address.ts";
import type { Role } from "./api/actor.ts";
import type { Base } from "./base-wiring.ts";
import { findingOf, refusalFinding } from "./overview/resources/databases.ts";
import type { Candidate } from "./replication/failover/term.ts";
import type { Replication } from "./replication-wiring.ts";
import type { DatabaseGuard } from "./storage/database-guard.ts";
import { secretOf } from "./storage/secret-settings.ts";

const POLL_MS = 1_000;

const hasMailbox = ({ development, demo }: Base["cluster"]): boolean => development || demo === true;

/** Their times are strings, which no sender reads. */
const recordedSubscriptions = (data: string) =>
  readDatabaseRecord(data, "manager")?.essentials?.AlertSubscription as readonly AlertSubscription[] | undefined;

const recordedSubscribers = (data: string): unknown =>
  readDatabaseRecord(data, "manager")?.essentials?.ClusterSetting?.find(({ key }) => key === SUBSCRIBERS_SETTING)
    ?.value;

/** Everybody who can own a subscription. A token counts as disabled when its creator is. */
export async function subscriberAccounts(people: Pick<People, "list">, tokens: Pick<ApiTokens, "list">) {
  const [users, allTokens] = await Promise.all([people.list(), tokens.list()]);
  const accounts = users.map(({ email, state, role }) => ({
    name: email,
    user: email,
    role,
    isDisabled: state === "disabled",
  }));
  const byName = new Map(accounts.map((account) => [account.name, account]));
  const ofTokens = allTokens.flatMap(({ name, role, createdBy }) => {
    const creator = byName.get(createdBy);
    return creator ? [{ ...creator, name: TOKEN_ACTOR + name, role: role as Role }] : [];
  });
  return [...accounts, ...ofTokens];
}

export function alertsOf(base: Base, { lostWithout }: Replication): Alerts {
  const { server, cluster, database, feed, incidents, nodes, membership, pseudonyms, consoleAddress } = base;
  const { layout, log } = server;
  return new Alerts({
    database,
    feed,
    incidents,
    membership,
    log,
    webhookKey: secretOf(join(layout.secrets, "webhook-key")),
    recorded: () => recordedSubscriptions(server.environment.data),
    recordedSubscribers: recordedSubscribers(server.environment.data),
    pseudonyms,
    clusterName: cluster.name,
    hasMailbox: hasMailbox(cluster),
    console: consoleAddress,
    secretsFolder: layout.secrets,
    get nodes() {
      return nodes.all.map(({ name }) => name);
    },
    lostWithout,
  });
}

type CandidateParts = Pick<Base, "server" | "cluster" | "database">;

function directAlertsOf(parts: CandidateParts): { readonly direct: DirectAlerts; readonly senders: AlertSenders } {
  const { database, server, cluster } = parts;
  const { layout, log, environment } = server;
  const clusterName = cluster.name;
  const senders = new AlertSenders(
    {
      database,
      clusterName,
      hasMailbox: hasMailbox(cluster),
      secretsFolder: layout.secrets,
      webhookKey: secretOf(join(layout.secrets, "webhook-key")),
      console: consoleAddressOf({ cluster, server, database }),
    },
    async () => undefined,
  );
  senders.xmpp.open();
  const recorded = () => recordedSubscriptions(environment.data);
  const subscribers = new Subscribers(database, recordedSubscribers(environment.data));
  return {
    direct: new DirectAlerts({ database, log, clusterName, senders, subscribers, recorded, isSilenced: () => false }),
    senders,
  };
}

/**
 * No manager gets a lease from a database that is refused or down, so each one that waits for it sends the alert.
 * @returns a function that ends this
 */
export function candidateAlerts(
  parts: CandidateParts,
  guard: DatabaseGuard,
  candidate: Pick<Candidate, "failure">,
): () => void {
  let alerts: ReturnType<typeof directAlertsOf> | undefined;
  const poll = (): void => {
    const [{ refusal }, { failure }] = [guard, candidate];
    const down = failure && findingOf("manager", `from ${parts.server.environment.node}: ${failure.slice(0, 200)}`);
    const finding = refusal === undefined ? down : refusalFinding("manager", refusal);
    if (finding) {
      alerts ??= directAlertsOf(parts);
      const { kind, subject, title, detail } = finding;
      const fact = { key: `${kind}:${subject}`, kind, subject, title, detail, text: detail, evidence: {} };
      alerts.direct.reported({ ...fact, severity: "critical" });
    }
    alerts?.direct.poll(finding ? "down" : "up", Date.now());
  };
  const end = inStep(poll, POLL_MS);
  return () => {
    end();
    poll();
    alerts?.senders.xmpp.close();
  };
}
