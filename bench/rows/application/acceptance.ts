import { defineAcceptance, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  book: {
    accept: resultsIn(({ input }) =>
      Object.fromEntries(input.shipments.map((each) => [`shipment/${each.number}`, each])),
    ),
    reply: ({ input }) => ({ booked: input.shipments.length }),
  },
  get: { reply: ({ data }) => data.shipment },
  list: { reply: ({ data }) => data.shipments },
  change: {
    refusals: { unknown: ({ data }) => data.shipment === null },
    accept: resultsIn(({ input: { number, stage }, data: { shipment } }) => ({
      [`shipment/${number}`]: shipment && { ...shipment, stage },
    })),
    reply: ({ input }) => ({ number: input.number }),
  },
});
