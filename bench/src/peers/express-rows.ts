/**
 * A baseline that serves the table of bench/rows/application from one Express process and one PostgreSQL, which syncs every
 * commit. It checks inputs, and has no replica, authentication or idempotency keys.
 */
import { z } from "zod";
import { startExpressService } from "./express-service.ts";

const SCHEMA = `
CREATE TABLE IF NOT EXISTS shipment (
  number integer PRIMARY KEY, "trackingCode" text NOT NULL UNIQUE, sender integer NOT NULL, stage text NOT NULL,
  grams integer NOT NULL, "bookedAt" double precision NOT NULL, instructions text NOT NULL);
CREATE INDEX IF NOT EXISTS recent ON shipment ("bookedAt");
CREATE INDEX IF NOT EXISTS of_sender ON shipment (sender, "bookedAt");
CREATE INDEX IF NOT EXISTS in_stage ON shipment (stage, "bookedAt")`;

const STATEMENTS = {
  book: "INSERT INTO shipment SELECT * FROM json_populate_recordset(null::shipment, $1)",
  get: "SELECT * FROM shipment WHERE number = $1",
  list: `SELECT * FROM shipment WHERE sender = $1 ORDER BY "bookedAt" DESC LIMIT 20`,
  change: "UPDATE shipment SET stage = $2 WHERE number = $1 RETURNING number",
};

const number = z.int().nonnegative();
const stage = z.enum(["booked", "underway", "delivered"]);
const shipment = z.strictObject({
  number,
  trackingCode: z.string().length(24),
  sender: number,
  stage,
  grams: number,
  bookedAt: number,
  instructions: z.string().max(500),
});

const { app, pool, serve } = await startExpressService("shipments", SCHEMA);
const run = (name: keyof typeof STATEMENTS, ...values: unknown[]) =>
  pool.query({ name, text: STATEMENTS[name], values });

function operation<Input>(name: string, input: z.ZodType<Input>, handle: (input: Input) => Promise<unknown>): void {
  app.post(`/v1/operations/${name}`, async ({ body }, response) => {
    const reply = await handle(input.parse(body));
    response.status(reply === undefined ? 404 : 200).json(reply ?? null);
  });
}

operation("book", z.object({ shipments: z.array(shipment).max(100) }), async ({ shipments }) => ({
  booked: (await run("book", JSON.stringify(shipments))).rowCount,
}));
operation("get", z.object({ number }), async (input) => (await run("get", input.number)).rows[0]);
operation("list", z.object({ sender: number }), async ({ sender }) => (await run("list", sender)).rows);
operation(
  "change",
  z.object({ number, stage }),
  async (input) => (await run("change", input.number, input.stage)).rows[0],
);
serve();
