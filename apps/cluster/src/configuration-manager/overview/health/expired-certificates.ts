/**
 * Reports certificates that are outside their validity period, because a clock was changed or the machine was suspended
 * for a day. Servers see this as an unknown peer attacking their links. A single incident explains the real cause, and
 * that it resolves itself.
 */
import type { ServerHealthMessage, ServerName } from "@redoubt/shared";
import type { Incidents } from "../../incidents/records/incidents.ts";

const KEY = "certificates-ended";
/** Long enough for agents and servers to check their certificates several times. */
const QUIET_MS = 30_000;
const REFUSED = /\(CERT_(HAS_EXPIRED|NOT_YET_VALID)\)/;

type Violations = ServerHealthMessage["violations"];

export class ExpiredCertificates {
  readonly #incidents: Pick<Incidents, "report" | "close">;
  /** Starts as true, so that an incident opened by an earlier manager is closed. */
  #isOpen = true;
  #reportedAtMs = performance.now();

  constructor(incidents: Pick<Incidents, "report" | "close">) {
    this.#incidents = incidents;
  }

  /** Returns the violations that are not about certificate validity. */
  take(reporter: ServerName, violations: Violations): Violations {
    const ended = violations.find(({ reason }) => REFUSED.test(reason));
    if (ended === undefined) return violations;
    this.#isOpen = true;
    this.#reportedAtMs = performance.now();
    const isEarly = ended.reason.includes("NOT_YET_VALID");
    void this.#incidents.report({
      key: KEY,
      kind: KEY,
      title: `Certificates ${isEarly ? "are not yet valid" : "have expired"}: a clock changed or the machine slept`,
      severity: "warning",
      subject: "certificates",
      text: `${reporter} is refusing connections because of this. Agents and servers get new certificates within seconds; if this stays open, compare the clocks of the nodes.`,
      evidence: { reporter, reason: ended.reason },
    });
    return violations.filter(({ reason }) => !REFUSED.test(reason));
  }

  /** Called about once a second. Closes the incident when no certificate has been refused for a while. */
  poll(): void {
    if (!this.#isOpen || performance.now() - this.#reportedAtMs < QUIET_MS) return;
    this.#isOpen = false;
    void this.#incidents.close(KEY, "certificates are accepted again");
  }
}
