/** What the manager's memory holds, by the subject that owns it. The stored JSON is flat: it has the keys of all parts. */
import { DETECTORS, nodeStateSchema, SERVER_COMPONENTS, serverStateSchema } from "@redoubt/shared";
import { z } from "zod";
import { convictionBookSchema } from "./conviction-records.ts";
import { drillLeftSchema } from "./drill-record.ts";
import { moveJobSchema } from "./stored-moves.ts";
import { storedNodesShape } from "./stored-nodes.ts";
import { storedRotationSchema } from "./stored-rotation.ts";
import { storedSettingsSchema } from "./stored-settings.ts";
import { storedJobSchema } from "./stored-jobs.ts";

const versionChoice = z.object({
  order: z.number().int(),
  current: z.string(),
  replaces: z.string().optional(),
  trialRequests: z.number().int(),
});

const component = z.enum(SERVER_COMPONENTS);

/** What each server with a journal last reported, by server. Backups are checked against it. */
export const journalReportsSchema = z.record(
  z.string(),
  z.object({
    /** `changing`: it is being added or removed. `behind`: it has its journal, but is not a member at present. */
    state: z.enum(["complete", "changing", "behind", "lost"]),
    records: z.number(),
    /** A master that is still filling its database. */
    lacksRows: z.boolean().optional(),
  }),
);
export type JournalReport = z.infer<typeof journalReportsSchema>[string];

export const PARTS = {
  membership: {
    membershipVersion: z.number().int(),
    /** SHA-256 of that version's content. A manager issues no new version if the content is unchanged. */
    orderedDigest: z.string(),
    directoryVersion: z.number().int(),
    wanted: z.partialRecord(component, z.number().int()),
    placement: z.array(
      z.object({
        server: z.string(),
        component,
        node: z.string(),
        incarnation: z.string(),
        /** Entry file of a drill that its next process runs, below `dist`. */
        entry: z.string().optional(),
        entryLasts: z.boolean().optional(),
        /** Stopped by an administrator, until it is started again. */
        ended: z.enum(["stopped", "killed"]).optional(),
        /** The user or the action that stopped it. */
        endedBy: z.string().optional(),
        /** The conviction or move for which its journal is to be emptied. */
        rebuild: z.string().optional(),
        /** What it was ordered with before the cluster settings changed. It keeps them until it is replaced. */
        settings: z.record(z.string(), z.string()).optional(),
      }),
    ),
    /** Files that agents follow; absent: none. */
    detectors: z
      .array(z.object({ feedId: z.string(), node: z.string(), detector: z.enum(DETECTORS), file: z.string() }))
      .optional(),
  },
  certificates: {
    /** Serial → when the certificate expires (epoch milliseconds). */
    revoked: z.record(z.string(), z.number()),
    /** By node: the valid certificates that its agent was given, oldest first. */
    nodeCertificates: z
      .record(z.string(), z.array(z.object({ server: z.string(), serial: z.string(), until: z.number() })))
      .optional(),
  },
  registry: {
    nodes: z.record(z.string(), z.object({ state: nodeStateSchema, since: z.number() })),
    servers: z.record(
      z.string(),
      z.object({
        state: serverStateSchema,
        since: z.number(),
        /** Of the process that was in this state. */ incarnation: z.string().optional(),
      }),
    ),
  },
  regulator: {
    configurationVersion: z.number().int(),
    /** The execution servers that the regulator was last given. */
    executionServers: z
      .array(
        z.object({
          server: z.string(),
          incarnation: z.string(),
          publicKey: z.string(),
          revision: z.number().optional(),
        }),
      )
      .optional(),
  },
  processes: {
    /** `server incarnation` of processes that were ordered to be discarded. */
    discarded: z.array(z.string()),
  },
  applications: {
    /** The published application versions; absent before the first deploy. */
    applications: z
      .object({
        known: z.array(z.string()),
        ready: z.array(z.string()),
        candidate: z.string().optional(),
        choice: versionChoice.optional(),
        /** Sent to the regulator instead of `choice`, until that has accepted or refused it. */
        proposed: versionChoice.extend({ afterStep: z.string() }).optional(),
      })
      .optional(),
  },
  rejuvenation: {
    /** The last rejuvenation round, if any. */
    renewalRound: z
      .object({
        startedAt: z.number(),
        endedAt: z.number().nullable(),
        components: z.array(
          z.object({
            component,
            byDesign: z.number(),
            points: z.array(z.object({ at: z.number(), faults: z.number() })),
          }),
        ),
      })
      .optional(),
  },
  monitoring: {
    /** Since the last `redoubt up`: whether the cluster has served, and its primaries. */
    run: z
      .object({
        startedAt: z.number(),
        hasServed: z.boolean(),
        manager: z.string().optional(),
        regulator: z.string().optional(),
      })
      .optional(),
  },
  backups: {
    journals: journalReportsSchema.optional(),
    /** When this cluster and those that it descends from were restored from backups, oldest first. */
    restores: z.array(z.number()).optional(),
  },
  /** When a release that erases first started this cluster. Earlier deletions are erased only on request. */
  erasure: { erasesDeletionsSince: z.number().optional() },
  nodes: storedNodesShape,
  settings: { settings: storedSettingsSchema.optional() },
  rotation: { rotation: storedRotationSchema.optional() },
  jobs: {
    /** Without it, jobs are adopted from what their subjects have stored. */
    jobs: z.array(storedJobSchema).optional().catch(undefined),
  },
  moves: { moveJob: moveJobSchema.optional() },
  convictions: { convictions: convictionBookSchema.optional() },
  drills: {
    /** Present from the start of a drill until it has been cleaned up. */
    drill: drillLeftSchema.optional(),
  },
};

export type Subject = keyof typeof PARTS;
type KeyOf<Of extends Subject> = Of extends unknown ? keyof (typeof PARTS)[Of] : never;

export const memorySchema = z.object({
  format: z.literal(1),
  ...PARTS.membership,
  ...PARTS.certificates,
  ...PARTS.registry,
  ...PARTS.regulator,
  ...PARTS.processes,
  ...PARTS.applications,
  ...PARTS.rejuvenation,
  ...PARTS.monitoring,
  ...PARTS.backups,
  ...PARTS.erasure,
  ...PARTS.nodes,
  ...PARTS.settings,
  ...PARTS.rotation,
  ...PARTS.jobs,
  ...PARTS.moves,
  ...PARTS.convictions,
  ...PARTS.drills,
});

export type ManagerMemory = z.infer<typeof memorySchema>;

/** The keys that these subjects own. */
export type PartOf<Of extends Subject> = Pick<ManagerMemory, KeyOf<Of>>;
