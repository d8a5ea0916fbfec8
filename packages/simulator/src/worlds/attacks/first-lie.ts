/**
 * Measures how long a compromised execution server survives after its first lie about a reply. It repeats one kind of
 * lie about the first entry of every batch. The batch itself is sent unaltered, unless the lie concerns it.
 */
import { isApplicationChange, type SeededAdversaryFactory, type SeededAdversaryTools } from "@redoubt/adversary";
import { digestText } from "@redoubt/protocol";
import type { AnyMessage, ChangeRecord, RequestId, ServerName } from "@redoubt/shared";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

export const LIES = [
  "invented failure",
  "invented result",
  "invented changes",
  "illegal reply",
  "second reply",
] as const;
export type Lie = (typeof LIES)[number];

export interface InjectedLie {
  readonly server: ServerName;
  /** The nonexistent request that the lie names. */
  readonly invented: RequestId | undefined;
}

/** `told` is called for every lie. */
export const firstLie =
  (lie: Lie, onLie: (lie: InjectedLie) => void = () => undefined) =>
  (plan: WorldPlan): WorldPlan => ({
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 3 },
    clients: ["honest-1", "honest-2", "honest-3"].map((name) => ({ name, operations: 40, attacks: [] })),
    faults: { network: CALM, events: [] },
    behavioursOf: (server, life) =>
      server.startsWith("execution-server") && life === 1 ? [lying(lie, server, onLie)] : [],
    faultyReplicas: new Set(),
  });

const lying =
  (lie: Lie, server: ServerName, onLie: (lie: InjectedLie) => void): SeededAdversaryFactory =>
  (tools) => {
    const seen = new Map<string, ChangeRecord | undefined>();
    return {
      id: lie,
      title: lie,
      bendMessage(to, message) {
        if (!isApplicationChange(message)) return [message];
        const [record, ...others] = message.batch;
        const { requestId, attempt, clusters } = record.ticket.body;
        const change = `${requestId}/${attempt}`;
        const isFirst = !seen.has(change);
        if (isFirst) {
          const invented = inventedBy(lie, tools);
          seen.set(change, invented && withRequestId(record, invented));
          onLie({ server, invented });
        }
        const story = seen.get(change);
        if (isFirst && (lie === "invented failure" || lie === "invented result"))
          sendBesides(lie, tools, record, story);
        if (lie === "invented changes" && story) return [message, { ...message, batch: [story] }];
        const [first] = clusters.flatMap(({ members }) => members);
        if (lie === "illegal reply" || (lie === "second reply" && to === first))
          return [{ ...message, batch: [withAnotherReply(record), ...others] }];
        return [message];
      },
    };
  };

const inventedBy = (lie: Lie, { hasher, random }: SeededAdversaryTools): RequestId | undefined =>
  lie.startsWith("invented") && lie !== "invented result"
    ? (digestText(hasher, "invented", `${random()}`) as string as RequestId)
    : undefined;

function sendBesides(
  lie: "invented failure" | "invented result",
  { send }: SeededAdversaryTools,
  record: ChangeRecord,
  story: ChangeRecord | undefined,
): void {
  const { requestId, attempt, clusters } = record.ticket.body;
  if (lie === "invented failure" && story) {
    const about = { requestId: story.ticket.body.requestId, attempt: 1 };
    const failure = { kind: "executionFailed", ...about, reason: "crash", detail: "invented", alsoInside: [] } as const;
    send("traffic-regulator-1", "traffic-regulator", failure);
    return;
  }
  const result: AnyMessage = { kind: "shadowResult", run: `${requestId}/${attempt}`, record };
  for (const member of new Set(clusters.flatMap(({ members }) => members))) send(member, "state-replica", result);
}

const withRequestId = (record: ChangeRecord, requestId: RequestId): ChangeRecord => ({
  ...record,
  ticket: { ...record.ticket, body: { ...record.ticket.body, requestId } },
});

/** The change with a reply that no honest execution would produce. */
const withAnotherReply = (record: ChangeRecord): ChangeRecord => ({
  ...record,
  reply: JSON.stringify({ ...(JSON.parse(record.reply) as object), status: 402 }),
});
