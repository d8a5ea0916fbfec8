/** Health history of servers and nodes. */
import { HEALTH_RANGES, type HealthRange } from "@redoubt/protocol";
import { COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { read, router } from "../api/trpc.ts";

const ranges = Object.keys(HEALTH_RANGES) as [HealthRange, ...HealthRange[]];

const historyInput = z.object({
  /** `node-agent`: the nodes. */
  component: z.enum(COMPONENTS).default("node-agent"),
  range: z.enum(ranges).default("1h"),
});

export const healthProcedures = router({
  history: read("metadata.read")
    .input(historyInput)
    .query(({ ctx, input }) => ctx.port.history.show(input)),
});
