/** Reads the fields, types and alternatives of a JSON Schema. */
import type { JsonSchema } from "./contract-json.ts";

/** Whether every object of this schema has the field. */
export const requires = ({ required }: JsonSchema, field: string): boolean =>
  Array.isArray(required) && required.includes(field);
