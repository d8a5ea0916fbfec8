/** Running backtests of rules and signatures. */
import { z } from "zod";
import { identifierInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Backtests } from "./backtests.ts";

const backtestIdInput = z.object({ backtestId: identifierInput });

export const backtestProcedures = (backtests: Backtests) => ({
  get: read("backtest.run")
    .input(backtestIdInput)
    .query(({ input }) => backtests.get(input.backtestId)),
  cancel: change("backtest.run", backtestIdInput, ({ backtestId }) => ({
    subject: backtestId,
    summary: "Cancel a backtest",
  })).mutation(({ input }) => backtests.cancel(input.backtestId)),
});
