/**
 * Setup shared by the components' processes: parsing the common settings, and opening the journal and the application.
 */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import type { ServerName } from "@redoubt/shared";
import { z } from "zod";
import type { CertificateFiles } from "../adapters/certificates/certificate-files.ts";
import { type Journal, type JournalOptions, openJournal } from "../adapters/journal/index.ts";
import { type LoadedApplication, loadApplication } from "../applications/load-application.ts";
import type { ServerEnvironment } from "../env.ts";
import { readableFiles } from "../runtime/data-layout.ts";
import { createHasher } from "../runtime/hasher.ts";
import { handleSignals } from "../runtime/async/signals.ts";
import { ServerProcess } from "../runtime/server-process.ts";
import { ServedApplications } from "./served-applications.ts";

const commonSettings = z.object({
  /** Content address of the application bundle below DATA/applications. */
  application: z.string().min(1),
  masters: z.string().min(1),
  regulators: z.string().min(1),
  managers: z.string().default(""),
  profile: z.enum(["optimized", "basic"]),
  /** Where clients find the regulator. */
  clientAddress: z.string().default("127.0.0.1"),
  clientApiPort: z.coerce.number().int().default(0),
  clientCertificate: z.string().optional(),
  clientKey: z.string().optional(),
  trustedProxies: z.string().default(""),
  publicUrl: z.string().optional(),
});

export interface CommonSettings {
  readonly application: string;
  readonly masters: readonly ServerName[];
  readonly regulators: readonly ServerName[];
  readonly managers: readonly ServerName[];
  readonly profile: "optimized" | "basic";
  readonly clientAddress: string;
  readonly clientPort: number;
  readonly clientTls: CertificateFiles | undefined;
  readonly trustedProxies: readonly string[];
  readonly publicUrl: string | undefined;
}

const list = (text: string): string[] => text.split(",").filter((item) => item.length > 0);

/** The settings every component has. Throws an error that names the setting. */
export function readCommonSettings(environment: ServerEnvironment): CommonSettings {
  const parsed = commonSettings.safeParse(environment.settings);
  if (!parsed.success) {
    throw new Error(
      `settings: ${parsed.error.issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`).join("; ")}`,
    );
  }
  const { application, masters, regulators, managers, profile, clientAddress, clientApiPort } = parsed.data;
  const { clientCertificate: certificate, clientKey: key } = parsed.data;
  return {
    application,
    masters: list(masters),
    regulators: list(regulators),
    managers: list(managers),
    profile,
    clientAddress,
    clientPort: clientApiPort,
    clientTls:
      certificate !== undefined && key !== undefined
        ? { certificate, key, lastGood: readableFiles(environment).lastGoodCertificate }
        : undefined,
    trustedProxies: list(parsed.data.trustedProxies),
    publicUrl: parsed.data.publicUrl,
  };
}

/** The regulator to contact until another one is announced. */
export function firstRegulator(settings: CommonSettings): ServerName {
  const [first] = settings.regulators;
  if (first === undefined) throw new Error("settings.regulators: at least one name expected");
  return first;
}

/** The retention policy for a journal's old segments. */
export type JournalRetention = Pick<JournalOptions, "keepSegments" | "retentionMs" | "mayBeCut">;

export interface ComponentBasis {
  readonly server: ServerProcess;
  readonly settings: CommonSettings;
  /** The cluster's initial application version. */
  readonly application: LoadedApplication;
  readonly applications: ServedApplications;
  readonly hasher: ReturnType<typeof createHasher>;
}

export function openComponent(environment: ServerEnvironment): ComponentBasis {
  const server = new ServerProcess(environment);
  handleSignals(server);
  const settings = readCommonSettings(environment);
  const application = loadApplication(join(server.layout.applications, settings.application));
  const applications = new ServedApplications(server, application);
  return { server, settings, application, applications, hasher: createHasher() };
}

/**
 * Opens the server's journal. On a full disk the server stops acknowledging, pauses its links, reports the condition,
 * and resumes when there is space. On any other disk error it reports the error and exits, to restart from disk.
 */
export async function openServerJournal(
  server: ServerProcess,
  retention: JournalRetention = {},
  directory = server.layout.journal(server.environment.node, server.environment.server),
): Promise<Journal> {
  const journal = await openJournal({
    directory,
    ...retention,
    onShortage: (error) => {
      if (error) server.log.error({ error: error.message }, "the disk is full; writes are not acknowledged");
      else server.log.warn("the disk has free space again");
      server.holdBack(error !== undefined, "disk-full");
      server.setCondition(error && "disk-full");
    },
    onFailure: (error) => {
      server.log.fatal({ error: error.message }, "the journal's disk failed");
      process.exit(74);
    },
    onArchiveFailure: (error) => server.log.warn({ error: error.message }, "a journal segment could not be compressed"),
  });
  server.onStop(() => journal.close());
  return journal;
}

/** A journal's counters for health reports. */
export function journalCounters(journal: Journal): Record<string, number> {
  const { records, durableRecords, archivedSegments, pendingBytes, storedBytes, syncs, syncMs } = journal.statistics;
  return { records, durableRecords, archivedSegments, pendingBytes, storedBytes, syncs, syncMs };
}

/** Uniform numbers in [0, 1) that no peer can guess. */
export const secureRandom = (): number => randomInt(2 ** 47) / 2 ** 47;
