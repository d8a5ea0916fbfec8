/** Runs a drill's actions where a server is: in this process on one machine, and otherwise through the manager and an agent. */
import type { Act } from "../acts.ts";
import type { ManagerChannel } from "../channel.ts";
import { HostActions, type NamedProcess } from "./actions.ts";

type Result<Name extends keyof HostActions> = Awaited<ReturnType<HostActions[Name]>>;

/** A process, and the server on whose host it runs if it is no server itself. */
type Located = NamedProcess & { readonly beside?: string };

export class Hosts {
  readonly #channel: Pick<ManagerChannel, "assignment" | "order">;
  /** The host that this process and the primary manager run on. */
  readonly here: HostActions;
  #tickets: readonly string[] = [];

  constructor(channel: Pick<ManagerChannel, "assignment" | "order">) {
    this.#channel = channel;
    this.here = new HostActions(channel.assignment.data, "127.0.0.1");
  }

  async on<Name extends keyof HostActions>(
    server: string,
    action: Name,
    ...input: Parameters<HostActions[Name]>
  ): Promise<Result<Name>> {
    return (await this.#call(server, action, input)).value as Result<Name>;
  }

  /** Oldest first, with times on this host's clock. */
  async acts(server: string): Promise<Act[]> {
    const { value, aheadMs } = await this.#call(server, "acts", [server]);
    return (value as Act[]).map((act) => ({ ...act, at: act.at - aheadMs }));
  }

  /** Throws, killing none, unless all are recorded and alive. Returns the time in epoch milliseconds. */
  async kill(processes: readonly Located[]): Promise<number> {
    await Promise.all(
      processes.map(async ({ name, pid, beside = name }) => {
        if ((await this.on(beside, "pidOf", name)) !== pid)
          throw new Error(`${name}: process ${pid} is not the recorded one`);
      }),
    );
    const at = Date.now();
    await Promise.all(processes.map(({ name, pid, beside = name }) => this.on(beside, "kill", { name, pid })));
    return at;
  }

  /** Fetches the tickets that an accomplice has overheard. On one machine all processes read the same file anyway. */
  async collectTickets(server: string): Promise<void> {
    if (this.#channel.assignment.hasSeveralHosts) this.#tickets = await this.on(server, "tickets");
  }

  /** Also starts the host's helper, so that its start is not measured as part of a drill. */
  async prepare(server: string): Promise<void> {
    if (this.#channel.assignment.hasSeveralHosts) await this.on(server, "addTickets", this.#tickets);
  }

  async #call(server: string, action: keyof HostActions, input: unknown[]) {
    if (!this.#channel.assignment.hasSeveralHosts) {
      const method = this.here[action] as (...given: unknown[]) => unknown;
      return { value: await method.apply(this.here, input), aheadMs: 0 };
    }
    const sentAt = Date.now();
    const output = await this.#channel.order({ kind: "onHost", server, action, input: JSON.stringify(input) });
    const { value, now } = JSON.parse(String(output)) as { value: unknown; now: number };
    // The smallest difference between the two clocks that fits this exchange.
    return { value, aheadMs: Math.min(Math.max(0, now - Date.now()), now - sentAt) };
  }
}
