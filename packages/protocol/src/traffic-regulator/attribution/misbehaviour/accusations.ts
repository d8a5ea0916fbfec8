/**
 * Decides which misbehaviour of a replica or an acceptance test server counts towards its replacement (docs/internals/protocol.md
 * §6). An act is either proved, or an execution server could have made a correct server appear to commit it. In the second
 * case the accusation names that execution server's process, and the manager waits for more of them.
 *
 * The manager keeps the convictions. It advances a server's generation when it closes one, which starts a clean record here.
 */
import {
  type RegulatorConfigurationMessage,
  type RegulatorFact,
  type ServerName,
  trimOldest,
  type Verdict,
} from "@redoubt/shared";

type Accusation = NonNullable<Extract<RegulatorFact, { kind: "misbehaviour" }>["accusation"]>;
type Configuration = Pick<RegulatorConfigurationMessage, "generations" | "convicted"> | undefined;

/** An act that is not proved, and how often it must be seen with one execution server process before it counts. */
export interface Suspicion {
  readonly alternative: NonNullable<Accusation["alternative"]>;
  readonly needed: number;
}

/** The occurrences of a suspicion must fall within this time. */
const SUSPICION_WINDOW_MS = 60_000;
const SUSPICIONS_MAX = 1_024;
const NOBODY: ReadonlySet<ServerName> = new Set();

/** Checks that depend on the secrets and accesses that a tester has seen. Correct testers may disagree on them. */
const LOCAL_CHECKS: ReadonlySet<string> = new Set([
  "access-log",
  "confidentiality",
  "confidential-canary",
  "missing-evidence",
]);

export const isLocalFailure = (verdict: Verdict | undefined): boolean =>
  verdict?.kind === "fail" && LOCAL_CHECKS.has(verdict.check);

/**
 * Whether opposite verdicts on one change prove this one false. Enough of them must remain to include a correct tester's,
 * after leaving out failures of local checks, and one other tester's word is never enough.
 */
export const isRefuted = (verdict: Verdict, against: readonly (Verdict | undefined)[], faults: number): boolean =>
  !isLocalFailure(verdict) && against.filter((other) => !isLocalFailure(other)).length > Math.max(1, faults);

export const generationOf = (wanted: Configuration, server: ServerName): number => wanted?.generations?.[server] ?? 0;

export class Accusations {
  /** The generation in which each server was last proved faulty. */
  readonly #proved = new Map<ServerName, number>();
  readonly #suspicions = new Map<string, { count: number; readonly since: number }>();

  /** Undefined if the server's present generation is already proved faulty. */
  prove(wanted: Configuration, server: ServerName): Accusation | undefined {
    const generation = generationOf(wanted, server);
    if (this.#proved.get(server) === generation) return undefined;
    this.#proved.set(server, generation);
    return { generation };
  }

  /** Returns an accusation when the act has been seen often enough, and then at most once a minute. */
  suspect(
    wanted: Configuration,
    { server, act }: { readonly server: ServerName; readonly act: string },
    { alternative, needed }: Suspicion,
    now: number,
  ): Accusation | undefined {
    if (alternative.incarnation === "") return undefined;
    const generation = generationOf(wanted, server);
    const key = `${server} ${generation} ${act} ${alternative.server} ${alternative.incarnation}`;
    const known = this.#suspicions.get(key);
    const entry = known && now - known.since < SUSPICION_WINDOW_MS ? known : { count: 0, since: now };
    this.#suspicions.set(key, entry);
    trimOldest(this.#suspicions, SUSPICIONS_MAX);
    return ++entry.count === needed ? { generation, alternative } : undefined;
  }

  /** The servers that are proved faulty and not yet replaced, by the manager's record or by a proof on its way there. */
  distrusted(wanted: Configuration): ReadonlySet<ServerName> {
    let servers = wanted?.convicted === undefined ? NOBODY : new Set(wanted.convicted);
    for (const [server, generation] of this.#proved)
      if (generation === generationOf(wanted, server)) servers = new Set([...servers, server]);
    return servers;
  }
}
