/** The cluster settings. */
import { z } from "zod";
import { settingValuesSchema } from "../../../runtime/configuration/setting-changes.ts";
import { change, read } from "../../api/trpc.ts";
import type { ClusterSettings } from "./cluster-settings.ts";

const changeSchema = z.object({
  values: settingValuesSchema.refine((values) => Object.keys(values).length > 0, "at least one setting expected"),
});

export const configProcedures = (settings: ClusterSettings) => ({
  show: read("metadata.read").query(() => settings.show()),
  set: change("config.manage", changeSchema, ({ values }) => ({
    subject: Object.keys(values).join(", "),
    summary: "Change cluster settings",
  })).mutation(async ({ ctx, input }) => {
    ctx.summarise(await settings.change(input.values, ctx.actor.name));
    return settings.show();
  }),
});
