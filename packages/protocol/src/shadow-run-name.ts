import type { TicketBody } from "@redoubt/shared";

/** A shadow run's name is derived from its ticket, so a server cannot invent another. */
export const shadowRunName = ({ requestId, attempt }: Pick<TicketBody, "requestId" | "attempt">): string =>
  `${requestId}/${attempt}`;
