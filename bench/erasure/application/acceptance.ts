import { defineAcceptance, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";

const refusals = { gone: ({ data }: { readonly data: { readonly row: unknown } }) => data.row === null };
const reply = ({ input: { number } }: { readonly input: { readonly number: number } }) => ({ number });

export default defineAcceptance<typeof contract>({
  book: {
    accept: resultsIn(({ input }) => Object.fromEntries(input.shipments.map((row) => [`shipment/${row.number}`, row]))),
    reply: ({ input: { shipments } }) => ({ booked: shipments.length }),
  },
  change: {
    refusals,
    accept: resultsIn(({ input, data: { row } }) => ({ [`shipment/${input.number}`]: row && { ...row, ...input } })),
    reply,
  },
  remove: { refusals, accept: resultsIn(({ input }) => ({ [`shipment/${input.number}`]: null })), reply },
});
