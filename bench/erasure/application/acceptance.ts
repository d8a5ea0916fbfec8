import { defineAcceptance, resultsIn } from "@redoubt/application";
import rows from "../../rows/application/acceptance.ts";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  ...(rows as object as Omit<Parameters<typeof defineAcceptance<typeof contract>>[0], "remove">),
  remove: { accept: resultsIn(({ input }) => ({ [`shipment/${input.number}`]: null })), reply: () => ({}) },
});
