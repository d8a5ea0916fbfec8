/** Marks a string field of an input as secret. */
import type { z } from "zod";

/**
 * The regulator checks the field against `schema` and then replaces it: an account's password by a verifier, any other secret
 * by a keyed digest of 64 hexadecimal digits. Handlers, acceptance tests and journals see only the replacement.
 */
export function secret<Schema extends z.ZodType<string | null | undefined>>(schema: Schema): Schema {
  // A member of the definition survives later calls such as min() and is serialized with the schema.
  const marked = schema.clone({ ...schema._zod.def, secret: true } as Schema["_zod"]["def"]);
  return marked.meta({ ...schema.meta(), writeOnly: true });
}
