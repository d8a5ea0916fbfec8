/** Cluster-wide procedures: status, nodes, traffic, settings and shutdown. */
import { z } from "zod";
import type { EventFeed } from "../../api/feed.ts";
import { limitInput, nameInput } from "../../api/inputs.ts";
import { deniedToTokens, maySeeEvent, permissionsOf } from "../../api/permissions.ts";
import { read } from "../../api/trpc.ts";
import type { TrafficView } from "../health/traffic.ts";
import { type TrafficRange, trafficRanges } from "../health/traffic-types.ts";
import type { ClusterView } from "./cluster-view.ts";

const ranges = Object.keys(trafficRanges) as [TrafficRange, ...TrafficRange[]];

const historyInput = z.object({
  range: z.enum(ranges).default("15m"),
  /** Leave out the time before the first figures. */
  fitted: z.boolean().default(false),
  /** Instead of the range, in seconds since 1970. */
  period: z.object({ from: z.int().min(0), to: z.int().min(0) }).optional(),
});

export const clusterProcedures = (cluster: ClusterView, traffic: TrafficView, feed: EventFeed) => ({
  status: read("metadata.read").query(() => cluster.status()),
  nodes: read("metadata.read").query(() => cluster.nodes()),
  traffic: read("metadata.read").query(() => traffic.current),
  operations: read("metadata.read").query(() => cluster.operations()),
  trafficHistory: read("metadata.read")
    .input(historyInput)
    .query(({ input: { range, fitted, period } }) => {
      if (period) return traffic.history.between(period.from, period.to);
      return fitted ? traffic.history.fitted(range) : traffic.history.show(range);
    }),
  eventsAbout: read("metadata.read")
    .input(z.object({ kind: z.enum(["node", "server", "client"]), name: nameInput, limit: limitInput }))
    .query(async ({ ctx, input }) => {
      const events = await cluster.eventsAbout(input);
      return events.filter(({ kind }) => maySeeEvent(ctx.actor.role, kind));
    }),
  /** The newest events, newest first, and the feed position from which a live subscription continues. */
  events: read("metadata.read")
    .input(z.object({ limit: limitInput }))
    .query(async ({ ctx, input }) => {
      const { latest } = feed;
      const events = await feed.since(Math.max(0, latest - input.limit), input.limit);
      return { latest, events: events.filter(({ kind }) => maySeeEvent(ctx.actor.role, kind)).reverse() };
    }),
  settings: read("metadata.read").query(() => cluster.settings()),
  /** The caller's identity and permissions, so that the console can hide forbidden actions. */
  whoAmI: read("metadata.read").query(({ ctx }) => ({
    ...ctx.actor,
    permissions: permissionsOf(ctx.actor.role).filter(
      (each) => ctx.actor.via !== "token" || !deniedToTokens.includes(each),
    ),
  })),
});
