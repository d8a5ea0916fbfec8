/** Fills the table of shipments, and reads and changes random rows of it. */
import { hash, randomInt } from "node:crypto";

const ROWS_PER_REQUEST = 100;
const PAGE = 20;
/** This many senders take turns until each has a page of shipments, so the rows of one list were written far apart. */
const SENDERS = 1_000;
const TEXT = "Keep dry and upright. Ring twice, and ask a neighbor to sign. ".repeat(3);

/** 387 is coprime to the number of senders. @param {number} number */
const senderOf = (number) => SENDERS * Math.floor(number / (SENDERS * PAGE)) + ((number * 387) % SENDERS);

/** @param {number} number */
function shipmentOf(number) {
  const digest = hash("sha512", `shipment ${number}`);
  return {
    number,
    trackingCode: digest.slice(0, 24),
    sender: senderOf(number),
    stage: "booked",
    grams: 100 + (number % 30_000),
    bookedAt: Date.UTC(2026, 0) + 1_000 * number,
    instructions: `${TEXT}Signature: ${digest.slice(64)}`,
  };
}

/** @type {Record<string, (options: any) => import("../workloads.mjs").Workload>} */
export const rowWorkloads = {
  "rows-load": ({ from, rows }) => ({
    next() {
      const shipments = Array.from({ length: Math.min(ROWS_PER_REQUEST, rows - from) }, () => shipmentOf(from++));
      return shipments.length === 0 ? undefined : { operation: "book", input: { shipments } };
    },
    isRight: ({ input }, body) => JSON.parse(body).booked === input.shipments.length,
  }),
  "rows-get": ({ rows, requests = Number.POSITIVE_INFINITY }) => ({
    next: () => (requests-- > 0 ? { operation: "get", input: { number: randomInt(rows) } } : undefined),
    isRight: ({ input }, body) => body.includes(shipmentOf(input.number).instructions),
  }),
  "rows-list": ({ rows }) => ({
    next: () => ({ operation: "list", input: { sender: senderOf(randomInt(rows)) } }),
    isRight({ input }, body) {
      /** @type {{ sender: number }[]} */
      const page = JSON.parse(body);
      const turns = Math.floor(rows / SENDERS) - PAGE * Math.floor(input.sender / SENDERS);
      return page.length >= Math.min(PAGE, turns || 1) && page.every(({ sender }) => sender === input.sender);
    },
  }),
  "rows-remove": ({ numbers }) => ({
    next: () => (numbers.length > 0 ? { operation: "remove", input: { number: numbers.shift() } } : undefined),
    isRight: ({ input }, body) => JSON.parse(body).number === input.number,
  }),
  "rows-change": ({ rows, requests = Number.POSITIVE_INFINITY }) => ({
    next() {
      const input = { number: randomInt(rows), stage: randomInt(2) === 0 ? "underway" : "delivered" };
      return requests-- > 0 ? { operation: "change", input } : undefined;
    },
    isRight: ({ input }, body) => JSON.parse(body).number === input.number,
  }),
};
