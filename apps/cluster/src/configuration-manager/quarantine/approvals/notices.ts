/**
 * Notifies whoever must act on an approval. It is an incident while it waits, which reaches subscribers. Approvers get a
 * mail even without a subscription, and so does the person who asked once it is answered.
 */
import { randomUUID } from "node:crypto";
import { mailHtml } from "@redoubt/delivery";
import { formatDuration, inert } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import type { People } from "../../access/people/people.ts";
import type { MailServer } from "../../alerts/senders/mail-server.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { counted } from "../review/review-sentences.ts";
import type { Approvals } from "./approvals.ts";
import type { Approval } from "./types.ts";

const SETTING = "approvals.notices";
const KIND = "approval-needed";
const RETRY_MS = 60_000;
/** Approvals that are announced at a time. Later ones follow as these are answered. @limit Quarantine */
const ANNOUNCED_MAX = 20;

interface Notice {
  readonly title: string;
  readonly by: string;
  /** Addresses for which the mail server has accepted the mail, and those that it has refused for good. */
  readonly sent: string[];
  readonly refused: string[];
  status: string | null;
  ending?: string;
}

interface NoticeParts extends BaseParts<"database" | "feed" | "log"> {
  readonly approvals: Approvals;
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly people: Pick<People, "list">;
  readonly mail: Pick<MailServer, "send">;
  readonly console: { readonly url: string };
}

export class ApprovalNotices {
  readonly #parts: NoticeParts;
  #notices: Map<string, Notice> | undefined;
  #answers: Promise<unknown> = Promise.resolve();
  #ofHistory = "";
  #dueAt = 0;
  #isWorking = false;

  constructor(parts: NoticeParts) {
    this.#parts = parts;
    parts.feed.subscribe((event) => {
      if (event.kind === "quarantine.changed" && [event.from, event.to].includes("waiting-second")) this.#dueAt = 0;
    });
    parts.approvals.onAnswer = (approvalId, ending) => {
      this.#answers = Promise.all([ending, this.#answers]).then(([text]) => {
        const notice = this.#notices?.get(approvalId);
        if (notice && text !== undefined) notice.ending = text;
      });
    };
  }

  /** Whether the approvers know of it; null before the first attempt. */
  statusOf(approvalId: string): string | null {
    return this.#notices?.get(approvalId)?.status ?? null;
  }

  /** To be called regularly. It reads the database only after a change, and once a minute while something waits. */
  async poll(now: number): Promise<void> {
    const ofHistory = this.#parts.approvals.ofHistory.map(({ approvalId }) => approvalId).join();
    if (this.#isWorking || (now < this.#dueAt && ofHistory === this.#ofHistory)) return;
    this.#isWorking = true;
    this.#ofHistory = ofHistory;
    this.#dueAt = now + RETRY_MS;
    try {
      await this.#update();
      if (this.#notices?.size === 0 && this.#dueAt > 0) this.#dueAt = Number.POSITIVE_INFINITY;
    } catch (error) {
      this.#parts.log.warn({ error: messageOf(error) }, "approvers could not be notified; retrying");
    } finally {
      this.#isWorking = false;
    }
  }

  async #update(): Promise<void> {
    const { database, approvals, incidents } = this.#parts;
    this.#notices ??= new Map(
      (await database.answering(({ settings }) => settings.get(SETTING))) as [string, Notice][],
    );
    const notices = this.#notices;
    const save = () => database.answering(({ settings }) => settings.set(SETTING, [...notices], "manager", new Date()));
    const waiting = await approvals.all();
    if (waiting.length + notices.size === 0) return;
    const announced = waiting.slice(0, ANNOUNCED_MAX).map((approval) => {
      const { approvalId, title, by } = approval;
      const notice = notices.get(approvalId) ?? { title, by, sent: [], refused: [], status: null };
      notices.set(approvalId, notice);
      return { approval, notice };
    });
    // Saved first, so that the next manager closes every incident that this one opens.
    await save();
    for (const { approval, notice } of announced)
      if (notice.status === null) await incidents.report(incidentOf(approval));
    await this.#answers;
    for (const [id, notice] of notices) {
      if (waiting.some(({ approvalId }) => approvalId === id)) continue;
      await this.#finish(id, notice);
      notices.delete(id);
    }
    for (const { approval, notice } of announced) notice.status = await this.#mailApprovers(approval, notice);
    await save();
  }

  async #finish(id: string, { title, by, ending = "decided elsewhere, or has expired" }: Notice): Promise<void> {
    const { incidents, people } = this.#parts;
    await incidents.close(`${KIND}:${id}`, `it was ${ending}`);
    const isUser = (await people.list()).some(({ email, state }) => email === by && state === "active");
    if (!isUser || ending.startsWith(`withdrawn by ${by}:`)) return;
    const [kind = "", subject] = id.split("-");
    const path =
      { repair: `/history?repair=${subject}`, erasure: `/erasure?id=${subject}` }[kind] ?? "/quarantine?state=all";
    await this.#mail(by, `Answered: ${title}`, `What you asked for was ${ending}`, path);
  }

  async #mailApprovers(approval: Approval, { sent, refused }: Notice): Promise<string> {
    const { approvalId, title, by, reason } = approval;
    const approvers = (await this.#parts.people.list()).filter(
      ({ email, role, state }) => state === "active" && email !== by && isAllowed(role, "approval.decide"),
    );
    if (approvers.length === 0)
      return "Nobody else has the approver role. An administrator can assign it under People.";
    const text = `${by} asks for your approval${deadlineText(approval)}: ${reason}`;
    for (const { email } of approvers) {
      if (sent.includes(email) || refused.includes(email)) continue;
      const { kind } = await this.#mail(email, `Approval needed: ${title}`, text, `/approvals?id=${approvalId}`);
      if (kind !== "retry") (kind === "sent" ? sent : refused).push(email);
    }
    const missed = approvers.filter(({ email }) => !sent.includes(email)).length;
    if (missed === 0) return `Mailed to ${counted(approvers.length, "approver")}.`;
    return `${counted(missed, "approver")} could not be mailed. Check the mail server under Alerts.`;
  }

  #mail(to: string, subject: string, sentence: string, path: string): ReturnType<MailServer["send"]> {
    const { mail, console } = this.#parts;
    const [title, text, url] = [inert(subject), inert(sentence), console.url + path];
    const label = path.startsWith("/approvals") ? "Approve or decline" : "Open in the console";
    const layout = { title, paragraphs: [text], button: { label, url } };
    const html = mailHtml(layout);
    return mail.send({ id: randomUUID(), to, subject: title, text: `${text}\n\n${url}\n`, html, layout });
  }
}

function incidentOf({ approvalId, title, by }: Approval): Parameters<Incidents["report"]>[0] {
  return {
    key: `${KIND}:${approvalId}`,
    kind: KIND,
    title: `${by} asks for approval: ${title}`,
    severity: "warning",
    subject: approvalId,
    text: "it awaits a user with the approver role",
    evidence: { approvalId },
  };
}

function deadlineText(approval: Approval): string {
  if (approval.kind !== "release") return "";
  const [first] = approval.requests.flatMap(({ heldUntil }) => heldUntil ?? []).sort();
  return first === undefined ? "" : ` within ${formatDuration(Math.max(0, Date.parse(first) - Date.now()))}`;
}
