/** Cluster-wide procedures: status, nodes, traffic, settings and shutdown. */
import { z } from "zod";
import { type TrafficRange, trafficRanges } from "../health/traffic-types.ts";
import { limitInput, nameInput } from "../api/inputs.ts";
import { deniedToTokens, maySeeEvent, permissionsOf } from "../api/permissions.ts";
import { change, read, router } from "../api/trpc.ts";

const ranges = Object.keys(trafficRanges) as [TrafficRange, ...TrafficRange[]];

export const clusterProcedures = router({
  status: read("metadata.read").query(({ ctx }) => ctx.port.cluster.status()),
  nodes: read("metadata.read").query(({ ctx }) => ctx.port.cluster.nodes()),
  traffic: read("metadata.read").query(({ ctx }) => ctx.port.traffic.current),
  trafficHistory: read("metadata.read")
    .input(z.object({ range: z.enum(ranges).default("15m") }))
    .query(({ ctx, input }) => ctx.port.traffic.history.show(input.range)),
  eventsAbout: read("metadata.read")
    .input(z.object({ kind: z.enum(["node", "server", "client"]), name: nameInput, limit: limitInput }))
    .query(async ({ ctx, input }) => {
      const events = await ctx.port.cluster.eventsAbout(input);
      return events.filter(({ kind }) => maySeeEvent(ctx.actor.role, kind));
    }),
  /** The newest events, newest first, and the feed position from which a live subscription continues. */
  events: read("metadata.read")
    .input(z.object({ limit: limitInput }))
    .query(async ({ ctx, input }) => {
      const { latest } = ctx.feed;
      const events = await ctx.feed.since(Math.max(0, latest - input.limit), input.limit);
      return { latest, events: events.filter(({ kind }) => maySeeEvent(ctx.actor.role, kind)).reverse() };
    }),
  settings: read("metadata.read").query(({ ctx }) => ctx.port.cluster.settings()),
  /** The caller's identity and permissions, so that the console can hide forbidden actions. */
  whoAmI: read("metadata.read").query(({ ctx }) => ({
    ...ctx.actor,
    permissions: permissionsOf(ctx.actor.role).filter(
      (each) => ctx.actor.via !== "token" || !deniedToTokens.includes(each),
    ),
  })),
  shutdown: change("cluster.shutdown", z.object({}).strict(), () => ({ subject: "cluster" })).mutation(({ ctx }) =>
    ctx.port.cluster.shutdown(),
  ),
});
