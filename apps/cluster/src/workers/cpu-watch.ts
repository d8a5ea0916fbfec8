/**
 * Enforces the CPU budgets of requests (drill A19; ADR 0015). It polls the kernel's counters twenty times a second for
 * each worker with a running request, and not at all while idle. A handler's threads are summed. Without /proc, only
 * deadlines apply.
 */
import { availableParallelism } from "node:os";
import { CpuAccount } from "./cpu-account.ts";

const POLL_MS = 50;

interface Watched {
  /** CPU time of its process with all threads so far. */
  readonly worker: { cpuMs(): number | undefined };
}

export class CpuWatch<Member extends Watched> {
  readonly #accounts = new Map<Member, CpuAccount>();
  readonly #onOver: (member: Member, execution: string, detail: string) => void;
  #timer: NodeJS.Timeout | undefined;

  /** `onOver` is called for one request of a worker. Its other requests die with it and are dropped here. */
  constructor(onOver: (member: Member, execution: string, detail: string) => void) {
    this.#onOver = onOver;
  }

  begin(member: Member, execution: string, budgetMs: number): void {
    let account = this.#accounts.get(member);
    if (!account) {
      account = new CpuAccount(availableParallelism());
      this.#accounts.set(member, account);
    }
    account.begin(execution, budgetMs, performance.now());
    if (this.#timer) return;
    this.#timer = setInterval(() => this.#sample(), POLL_MS);
    this.#timer.unref();
  }

  end(member: Member, execution: string): void {
    this.#accounts.get(member)?.end(execution, performance.now());
  }

  /** Call when the worker's process is killed. */
  forget(member: Member): void {
    this.#accounts.delete(member);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#accounts.clear();
  }

  #sample(): void {
    for (const [member, account] of [...this.#accounts]) {
      if (account.isEmpty) {
        this.#accounts.delete(member);
        continue;
      }
      const usedMs = member.worker.cpuMs();
      const over = usedMs === undefined ? undefined : account.sample(usedMs, performance.now());
      if (!over) continue;
      this.#accounts.delete(member);
      const detail = `${Math.round(over.usedMs)} ms of CPU time, ${over.budgetMs} ms are allowed`;
      this.#onOver(member, over.execution, detail);
    }
    if (this.#accounts.size === 0) this.close();
  }
}
