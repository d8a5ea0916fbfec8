/** Names who the fair queue is holding back. There is one finding for each class, so that many identities cannot open many incidents. Pure. */
import {
  type CallerClass,
  CLASS_TITLES,
  callerClasses,
  type LoadFigures,
  type OperationsReport,
} from "@redoubt/shared";
import type { Finding } from "../health/finding.ts";

/** Time for which end users are held back before an incident opens. @limit Rate limits */
const HELD_BACK_MS = 5_000;
/** Time for which clients with a key or system work are held back before an incident opens. Their bulk jobs are usually intended. @limit Rate limits */
const CLIENT_HELD_BACK_MS = 120_000;
const NAMED = 5;

const finding = (name: string, subject: string, title: string, detail: string): Finding => ({
  kind: "held-back",
  name,
  subject,
  title,
  detail,
  level: "warning",
  severity: "warning",
});

export function loadFindings({ load, passwords }: Pick<OperationsReport, "load" | "passwords"> = {}): Finding[] {
  const findings = load ? callerClasses.flatMap((each) => findingsOf(each, load)) : [];
  if (passwords && passwords.waiting > 0 && 1_000 * passwords.heldBackSeconds >= HELD_BACK_MS) {
    const { waiting, addressCount, addresses } = passwords;
    const from = addressCount === 1 ? addresses[0] : `${addressCount} addresses`;
    const detail = `${waiting} password checks are waiting, the most from ${addresses.join(", ")}. Logins from an account's usual address go first`;
    findings.push(
      finding("passwords", "passwords", `Logins and registrations from ${from} are being held back`, detail),
    );
  }
  return findings;
}

function findingsOf(name: CallerClass, load: NonNullable<OperationsReport["load"]>): Finding[] {
  const afterMs = name === "client" || name === "system" ? CLIENT_HELD_BACK_MS : HELD_BACK_MS;
  const isHeldBack = ({ heldBackSeconds }: LoadFigures): boolean => 1_000 * heldBackSeconds >= afterMs;
  const isWhole = load.classes.some((each) => each.name === name && isHeldBack(each));
  const callers = load.callers.filter((each) => each.class === name && (isWhole || isHeldBack(each)));
  const [first] = callers;
  if (!isWhole && !first) return [];
  const namesOf = (all: readonly LoadFigures[]): string =>
    all
      .slice(0, NAMED)
      .map((each) => each.name)
      .join(", ") || "not listed";
  const operations = load.operations.filter(({ heldBackSeconds }) => heldBackSeconds > 0);
  const detail = `more is being asked than a fair share of the cluster. Heaviest callers: ${namesOf(callers)}. Operations: ${namesOf(operations)}`;
  if (first && callers.length === 1) return [finding(name, first.name, `${first.name} is being held back`, detail)];
  const who = isWhole || !first ? CLASS_TITLES[name] : `${first.name} and other callers`;
  return [finding(name, name, `${who} ${isWhole && name === "system" ? "is" : "are"} being held back`, detail)];
}
