import type { AdministrationRouter } from "@redoubt/cluster/api";
import type { inferRouterInputs } from "@trpc/server";
import type { Answers } from "@/live/types";

type Inputs = inferRouterInputs<AdministrationRouter>;

export type Filter = NonNullable<Inputs["history"]["search"]["filter"]>;
export type Selection = Inputs["repairs"]["plan"]["selection"];
export type Change = Answers["history"]["search"]["changes"][number];
export type Repair = Answers["repairs"]["show"];
export type AffectedRequest = Repair["requests"][number];
