/** Incidents: reports, their groups, and acknowledgement. */
import { feedSeveritySchema } from "@redoubt/shared";
import { z } from "zod";
import { limitInput, nameInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { IncidentRecords } from "./incident-records.ts";

const incidentsInput = z.object({ limit: limitInput, openOnly: z.boolean().default(false) });
const groupsInput = incidentsInput.extend({
  order: z.enum(["newest", "urgent"]).default("newest"),
  state: z.enum(["open", "unacknowledged", "acknowledged", "resolved"]).optional(),
  severity: feedSeveritySchema.optional(),
  subject: nameInput.optional(),
  text: nameInput.optional(),
  from: z.iso.datetime({ error: "expected a time in UTC, such as 2026-03-01T12:00:00Z" }).optional(),
});
const incidentInput = z.object({ incidentId: z.string().regex(/^[0-9]{1,15}$/, "expected the number of an incident") });
const noteInput = incidentInput.extend({
  text: z.string().trim().min(1, "expected a note").max(2_000, "expected at most 2000 characters"),
});

export const incidentProcedures = (incidents: IncidentRecords) => ({
  list: read("metadata.read")
    .input(incidentsInput)
    .query(({ input }) => incidents.list(input)),
  groups: read("metadata.read")
    .input(groupsInput)
    .query(({ input }) => (input.order === "urgent" ? incidents.byUrgency(input) : incidents.groups(input))),
  group: read("metadata.read")
    .input(incidentInput)
    .query(({ input }) => incidents.group(input.incidentId)),
  activity: read("metadata.read")
    .input(incidentInput)
    .query(({ ctx, input }) => incidents.activity(input.incidentId, ctx.actor)),
  addNote: change("incident.acknowledge", noteInput, ({ incidentId }) => ({ subject: incidentId })).mutation(
    ({ ctx, input }) => incidents.addNote(input.incidentId, input.text, ctx.actor),
  ),
  acknowledge: change("incident.acknowledge", incidentInput, ({ incidentId }) => ({ subject: incidentId })).mutation(
    ({ ctx, input }) => incidents.acknowledge(input.incidentId, ctx.actor),
  ),
});
