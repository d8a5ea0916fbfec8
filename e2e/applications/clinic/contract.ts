/** Patients whose sensitive fields reach every part of a cluster: indexes, effects, errors and the quarantine. */
import { callResult, defineContract } from "@redoubt/application";
import { z } from "zod";

const id = z.string().regex(/^[a-z0-9-]{1,40}$/);
const text = z.string().min(1).max(100);
const address = z.strictObject({ city: text, street: text });
const contacts = z.array(z.strictObject({ relation: text, mobile: text })).max(3);
const allergies = z.record(text, z.int().max(5));
const patient = z.strictObject({ id, phone: text, email: z.email(), address, contacts, allergies });
const lookUp = { payload: z.strictObject({ id, number: text }), response: z.object({}) };
const own = { object: "patient/{id}", mode: "write", as: "patient", orRefuse: "missing" } as const;
const changing = { input: z.strictObject({ id, phone: text }), output: z.null(), access: [own] } as const;

export default defineContract({
  name: "clinic",
  title: "Clinic",
  version: 1,
  derived: true,
  refusals: { missing: { status: 404, title: "Not found", detail: "There is no such patient." } },
  objects: {
    patient: {
      key: "{id}",
      schema: patient,
      sensitive: ["allergies", "phone", "email"],
      unique: [["phone"]],
      indexes: { byEmail: { by: ["email"], order: ["id"] } },
    },
  },
  effects: {
    sms: { kind: "webhook", payload: z.strictObject({ to: text, text: z.string() }) },
    letter: { kind: "mail" },
    carrier: { kind: "call", ...lookUp, then: "looked-up", idempotencyHeader: "Idempotency-Key" },
  },
  operations: {
    admit: {
      title: "Admit {id} with {phone} from {address}",
      input: patient,
      output: z.null(),
      access: [{ object: "patient/{id}", mode: "create" }],
      effects: { sms: { max: 1 }, letter: { max: 1 }, carrier: { max: 1 } },
    },
    "looked-up": {
      title: "Record {request}",
      input: callResult(lookUp),
      output: z.null(),
      access: [{ ...own, object: "patient/{request.id}" }],
    },
    find: {
      title: "Find {term}",
      readOnly: true,
      input: z.strictObject({ term: text, email: z.email() }),
      sensitive: ["term"],
      output: z.strictObject({ found: text.nullable(), count: z.int() }),
      access: [
        { find: "patient", where: { phone: "{term}" }, as: "patient" },
        { query: "patient", where: { email: "{email}" }, limit: 0, count: true, as: "family" },
      ],
    },
    "change-and-throw": { title: "Fail to set {phone}", ...changing },
    "change-wrongly": { title: "Set another number than {phone}", ...changing },
  },
});
