/** Health history of servers and nodes. */
import { HEALTH_RANGES, type HealthRange } from "@redoubt/protocol";
import { COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { read } from "../../api/trpc.ts";
import type { HealthHistory } from "./health-history.ts";

const ranges = Object.keys(HEALTH_RANGES) as [HealthRange, ...HealthRange[]];

const historyInput = z.object({
  /** `node-agent`: the nodes. */
  component: z.enum(COMPONENTS).default("node-agent"),
  range: z.enum(ranges).default("1h"),
});

export const healthProcedures = (history: HealthHistory) => ({
  history: read("metadata.read")
    .input(historyInput)
    .query(({ input }) => history.show(input)),
});
