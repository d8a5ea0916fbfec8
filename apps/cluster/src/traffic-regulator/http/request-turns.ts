/**
 * Shares the event loop between requests, new connections and the other servers' messages.
 *
 * Without a limit on the requests of a turn, a flood keeps the process from reading those messages, and nothing is answered
 * (receive livelock). Node.js also accepts only one connection per turn, so a busy process would leave new clients in the
 * kernel's queue for seconds. Requests therefore wait while connections are being accepted, which keeps those turns short.
 */

export const REQUESTS_PER_TURN = 128;
/** Connections that are accepted in a row, plus one for each waiting request. A flood of silent connections delays little. */
export const ACCEPTS_MIN = 8;
/** Other work can make the turns long even without requests. */
const ACCEPTING_MS_MAX = 250;

export class RequestTurns<Connection, Request> {
  /** In the order of arrival. */
  readonly waiting = new Map<Connection, Request>();
  readonly #handle: (request: Request, connection: Connection) => void;
  #quota = REQUESTS_PER_TURN;
  #isScheduled = false;
  #hasAccepted = false;
  #accepts = 0;
  #acceptingSince = 0;

  constructor(handle: (request: Request, connection: Connection) => void) {
    this.#handle = handle;
  }

  add(request: Request, connection: Connection, mayWait: boolean): void {
    if (this.#quota === 1) this.#schedule();
    if (this.#quota-- > 0 || !mayWait) this.#handle(request, connection);
    else this.waiting.set(connection, request);
  }

  /** A connection was accepted, so more may be queued. */
  accepted(): void {
    this.#hasAccepted = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#endTurn());
  }

  #endTurn(): void {
    const keepsAccepting = this.#hasAccepted && this.#mayAcceptMore();
    this.#isScheduled = false;
    this.#hasAccepted = false;
    if (keepsAccepting) {
      this.#quota = 0;
      this.#schedule();
      return;
    }
    this.#accepts = 0;
    this.#quota = REQUESTS_PER_TURN;
    for (const [connection, request] of this.waiting) {
      if (this.#quota <= 0) return;
      this.waiting.delete(connection);
      this.add(request, connection, true);
    }
  }

  #mayAcceptMore(): boolean {
    const now = performance.now();
    if (this.#accepts++ === 0) this.#acceptingSince = now;
    const acceptsMax = Math.min(REQUESTS_PER_TURN, ACCEPTS_MIN + this.waiting.size);
    return this.#accepts < acceptsMax && now - this.#acceptingSince < ACCEPTING_MS_MAX;
  }
}
