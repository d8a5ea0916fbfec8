/** The status of the masters, and the comparison of their databases. */
import { read } from "../../api/trpc.ts";
import type { Masters } from "./masters.ts";

export const masterProcedures = (masters: Masters) => ({
  status: read("metadata.read").query(() => masters.status()),
  compare: read("metadata.read").query(() => masters.compare()),
});
