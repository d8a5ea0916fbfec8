/** A connection on which nothing waits for ever. The limits are the client's, because a hung server enforces none. */
import type pg from "pg";

const CLOSE_MS = 1_000;

export class TimedClient {
  readonly #client: pg.Client;

  constructor(client: pg.Client) {
    this.#client = client;
  }

  /** After a timeout the connection is closed, which also aborts its transaction. */
  async within<Value>(timeoutMs: number, work: (client: pg.Client) => Promise<Value>): Promise<Value> {
    let hasTimedOut = false;
    const timer = setTimeout(() => {
      hasTimedOut = true;
      this.#client.connection.stream.destroy();
    }, timeoutMs);
    try {
      return await work(this.#client);
    } catch (error) {
      throw hasTimedOut ? new Error(`it did not respond within ${timeoutMs / 1_000} s`) : error;
    } finally {
      clearTimeout(timer);
    }
  }

  async query<Row extends pg.QueryResultRow>(timeoutMs: number, text: string, values?: unknown[]): Promise<Row[]> {
    return (await this.within(timeoutMs, (client) => client.query<Row>(text, values))).rows;
  }

  async close(): Promise<void> {
    await this.within(CLOSE_MS, (client) => client.end()).catch(() => undefined);
  }
}
