/** Checks the messages of node agents. An intruder who is root on a host controls its agent, and must not harm the manager. */
import {
  type CertifyMessage,
  COMPONENTS,
  FINDING_LENGTH_MAX,
  FINDINGS_PER_REPORT_MAX,
  type HealthReportMessage,
} from "@redoubt/shared";
import { z } from "zod";

const SERVERS_MAX = 128;

const text = (lengthMax: number) => z.string().max(lengthMax);
/** These are stored, and PostgreSQL refuses NUL. */
const name = z.string().regex(/^[!-~]{0,96}$/);
const pid = z.int().positive();
const time = z.number().min(0).max(8e15);
const amount = z.number();

const serverReport = z.looseObject({
  server: name,
  component: z.enum(COMPONENTS),
  incarnation: name,
  state: z.enum(["starting", "running", "exited", "stopped", "isolated"]),
  pid: pid.nullable(),
  serial: name,
  evidenceKeyPem: text(512),
  since: time,
  rebuilt: name.optional(),
  replay: z.object({ doneBytes: z.int().min(0), totalBytes: z.int().min(0) }).optional(),
  separation: z
    .discriminatedUnion("mechanism", [
      z.object({ mechanism: z.literal("user"), userId: z.int(), privateFiles: z.boolean() }),
      z.object({ mechanism: z.literal("bubblewrap") }),
      z.object({ mechanism: z.literal("none"), reason: text(10_000) }),
    ])
    .optional(),
  lastExit: z
    .object({
      incarnation: name,
      at: time,
      cause: z.string().regex(/^[ -~]{0,200}$/),
      isOrdered: z.boolean().optional(),
    })
    .optional(),
});

const finding = z.object({
  severity: z.enum(["notice", "warning"]),
  text: text(2 * FINDING_LENGTH_MAX),
  count: amount,
});
const detectorReport = z.object({
  feedId: name,
  problem: text(10_000).nullable(),
  lastLineAt: time.nullable(),
  lines: amount,
  unreadable: amount,
  lastUnreadable: text(2_000).optional(),
  skippedBytes: amount,
  found: z.object({ number: amount, findings: z.array(finding).max(FINDINGS_PER_REPORT_MAX), more: amount }).optional(),
});

const report = z.object({
  node: name,
  pid,
  startedAt: time,
  sequence: z.int(),
  version: name,
  at: time,
  membershipVersion: time.int(),
  servers: z.array(serverReport).max(SERVERS_MAX),
  processes: z.array(z.object({ name, pid })).max(SERVERS_MAX),
  host: z.object({
    cpu: z.number().min(0).max(1).optional(),
    load: amount,
    memoryFreeBytes: amount,
    memoryTotalBytes: amount,
  }),
  figures: z
    .object({
      busyMs: amount,
      idleMs: amount,
      diskUsedBytes: amount,
      diskFreeBytes: amount,
      lagMs: amount,
      servers: z.array(z.object({ server: name, atMs: amount, usedMs: amount, memoryBytes: amount })).max(SERVERS_MAX),
    })
    .optional(),
  detectors: z.array(detectorReport).max(SERVERS_MAX).optional(),
});

const certify = z.object({ server: name, component: z.enum(COMPONENTS), incarnation: name, publicKeyPem: text(512) });

/** The first field that is invalid; undefined if the message is valid. */
export function invalidField(message: HealthReportMessage | CertifyMessage): string | undefined {
  const { error } = (message.kind === "certify" ? certify : report).safeParse(message);
  return error?.issues[0]?.path.join(".");
}
