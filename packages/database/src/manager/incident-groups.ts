/**
 * Grouped incidents, as subscribers are notified of them. The feed position, the resulting incidents and the outgoing
 * messages are saved in one transaction, so a manager that is killed midway neither duplicates nor loses a
 * notification.
 */
import { type IncidentGroup as GroupRow, Prisma } from "../generated/manager/client.ts";
import { deliveryRow, type NewDelivery } from "./outbox.ts";
import { Repository } from "./repository.ts";
import { storableJson, storableText } from "./storable.ts";

export interface SavedGroup {
  readonly id: string;
  /** Plain data. */
  readonly state: unknown;
  readonly openedAt: Date;
  readonly closedAt: Date | null;
}

export interface GroupingProgress {
  readonly saved: readonly SavedGroup[];
  /** Groups that were merged into others. */
  readonly removed: readonly string[];
  readonly deliveries: readonly NewDelivery[];
  /** The setting that stores the feed position. */
  readonly cursor: { readonly key: string; readonly value: number };
}

export interface GroupFilter {
  readonly limit: number;
  readonly openOnly: boolean;
  readonly state?: "open" | "unacknowledged" | "acknowledged" | "resolved" | undefined;
  readonly severity?: string | undefined;
  /** Exact name of a server, node, client or operation. */
  readonly subject?: string | undefined;
  /** A substring of the title, ignoring case. */
  readonly text?: string | undefined;
  /** ISO 8601: leaves out incidents resolved before this time. */
  readonly from?: string | undefined;
}

const inState = {
  open: { closedAt: null },
  unacknowledged: { closedAt: null, acknowledgedAt: null },
  acknowledged: { closedAt: null, acknowledgedAt: { not: null } },
  resolved: { closedAt: { not: null } },
} as const;

function conditionsOf({
  openOnly,
  state,
  severity,
  subject,
  text,
  from,
}: GroupFilter): Prisma.IncidentGroupWhereInput[] {
  const conditions: Prisma.IncidentGroupWhereInput[] = openOnly ? [inState.open] : [];
  if (state) conditions.push(inState[state]);
  if (severity) conditions.push({ state: { path: ["severity"], equals: severity } });
  if (subject) conditions.push({ state: { path: ["subjects"], array_contains: [storableText(subject)] } });
  // Prisma passes the text to LIKE as it is.
  const literal = text && storableText(text).replace(/[\\%_]/g, "\\$&");
  if (literal)
    conditions.push({ state: { path: ["headline", "title"], string_contains: literal, mode: "insensitive" } });
  if (from) conditions.push({ OR: [inState.open, { closedAt: { gte: new Date(from) } }] });
  return conditions;
}

const keptMax = 2_000;
const notFinished = { OR: [{ closedAt: null }, { state: { path: ["closedAtMs"], equals: Prisma.JsonNull } }] };

export class IncidentGroupRepository extends Repository {
  async advance({ saved, removed, deliveries, cursor }: GroupingProgress, at: Date): Promise<void> {
    const setting = { value: cursor.value, updatedBy: "manager", updatedAt: at };
    // As text, because Prisma is slow to check a large state, such as that of thousands of held requests.
    const rows = JSON.stringify(storableJson(saved));
    await this.atomically((client) => [
      client.incidentGroup.deleteMany({ where: { id: { in: removed.map(BigInt) } } }),
      client.$executeRaw`
        INSERT INTO "IncidentGroup" ("id", "state", "openedAt", "closedAt")
        SELECT "id", "state", "openedAt", "closedAt" FROM jsonb_populate_recordset(NULL::"IncidentGroup", ${rows}::jsonb)
        ON CONFLICT ("id") DO UPDATE SET
          "state" = EXCLUDED."state", "openedAt" = EXCLUDED."openedAt", "closedAt" = EXCLUDED."closedAt"`,
      client.alertDelivery.createMany({ data: deliveries.map(deliveryRow), skipDuplicates: true }),
      client.clusterSetting.upsert({
        where: { key: cursor.key },
        create: { key: cursor.key, ...setting },
        update: setting,
      }),
    ]);
  }

  /** Open incidents and resolved ones whose last message is still to come, oldest first. */
  async unfinished(): Promise<GroupRow[]> {
    return this.client.incidentGroup.findMany({ where: notFinished, orderBy: { id: "asc" }, take: keptMax });
  }

  /** Unresolved incidents, oldest first. */
  async open(): Promise<GroupRow[]> {
    return this.client.incidentGroup.findMany({ where: { closedAt: null }, orderBy: { id: "asc" }, take: keptMax });
  }

  /** Newest first. */
  async list(filter: GroupFilter): Promise<GroupRow[]> {
    const where = { AND: conditionsOf(filter) };
    return this.client.incidentGroup.findMany({ where, orderBy: { id: "desc" }, take: filter.limit });
  }

  /** Incidents that were unresolved at that time or began later; newest first. */
  async since(from: Date, limit: number): Promise<GroupRow[]> {
    const where = { OR: [{ closedAt: null }, { closedAt: { gte: from } }] };
    return this.client.incidentGroup.findMany({ where, orderBy: { id: "desc" }, take: limit });
  }

  async get(id: string): Promise<GroupRow | null> {
    return this.client.incidentGroup.findUnique({ where: { id: BigInt(id) } });
  }

  /** The first caller wins. Returns false if the incident is already acknowledged or resolved. */
  async acknowledge(id: string, by: string, at: Date): Promise<boolean> {
    const { count } = await this.client.incidentGroup.updateMany({
      where: { id: BigInt(id), acknowledgedAt: null, closedAt: null },
      data: { acknowledgedBy: storableText(by), acknowledgedAt: at },
    });
    return count === 1;
  }
}
