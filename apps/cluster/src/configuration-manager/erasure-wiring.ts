/** Connects erasure to the history, the contracts, the replicas and the files that it cannot rewrite. */
import { weakQuorum } from "@redoubt/protocol";
import { SETTING_DEFAULTS } from "@redoubt/shared";
import { tryOr } from "../adapters/try-or.ts";
import { Erasures } from "./application/erasure/erasures.ts";
import { PersonalTypes } from "./application/erasure/personal-types.ts";
import type { OutsideCopy } from "./application/erasure/types.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { Application } from "./application-wiring.ts";
import type { Base } from "./base-wiring.ts";
import { blockedBy } from "./membership/waits.ts";
import type { Replication } from "./replication-wiring.ts";
import type { Security } from "./security-wiring.ts";

export function erasuresOf(
  base: Base,
  { degrees }: Replication,
  application: Application,
  security: Security,
): Erasures {
  const { cluster, database, memory, jobs, registry, staff } = base;
  const { history, holds, copies } = application.storedData;
  return new Erasures({
    database,
    jobs,
    history,
    link: base.erasure,
    blockedBy: (servers = base.state.replicas) => blockedBy({ registry, membership: base.membership }, servers),
    holds,
    copies,
    types: personalTypesOf(application.applications),
    delayMs: () => Number(cluster.settings.erasureDelayMs ?? SETTING_DEFAULTS.erasureDelayMs),
    agreedTime() {
      const { state, health } = registry.server(base.regulator.name) ?? {};
      const wall = state === "up" ? health?.counters.clockMs : undefined;
      return wall ? Math.min(wall, Date.now()) : undefined;
    },
    restoredAt: memory.value.restores?.at(-1) ?? 0,
    since() {
      if (memory.value.erasesDeletionsSince === undefined) {
        memory.value.erasesDeletionsSince = cluster.startedAt;
        memory.write();
      }
      return memory.value.erasesDeletionsSince;
    },
    replicas: () => ({
      quorum: weakQuorum(degrees.statusOf("state-replica").faultsToleratedByDesign),
      reports: registry.of("state-replica").flatMap(({ state, health }) => {
        const { appliedThrough, lastDeletionSlot } = health?.counters ?? {};
        const isReported = state === "up" && appliedThrough !== undefined && lastDeletionSlot !== undefined;
        return isReported ? { appliedThrough: Math.floor(appliedThrough), lastDeletionSlot } : [];
      }),
    }),
    needsTwoPersons: () => security.quarantine.twoPersonRule.reasons.length > 0,
    checkAsker: (name) => staff.checkAsker(name, "erasure.run"),
    outsideCopies: () => outsideCopiesOf(application, security),
  });
}

function personalTypesOf(applications: ApplicationVersions): () => PersonalTypes {
  let known: { readonly versions: string; readonly types: PersonalTypes } | undefined;
  return () => {
    const { current, deployed } = applications;
    const versions = [current, ...deployed].join();
    const contractOf = (hash: string) => applications.contractOf(hash);
    if (known?.versions !== versions)
      known = {
        versions,
        types: new PersonalTypes(
          contractOf(current),
          deployed.flatMap((hash) => tryOr(() => [contractOf(hash)], [])),
        ),
      };
    return known.types;
  };
}

async function outsideCopiesOf({ storedData }: Application, { isolation }: Security): Promise<OutsideCopy[]> {
  const { archiveFolder } = storedData.retention.show().policy;
  const captures = (await isolation.show()).archives.filter(({ failure }) => failure === null);
  return [
    ...storedData.backups.files.map(({ file, endedAt }): OutsideCopy => ({ kind: "backup", name: file, at: endedAt })),
    ...(archiveFolder === null ? [] : [{ kind: "archive", name: archiveFolder, at: null } as const]),
    ...captures.map(({ archiveId, isolatedAt }): OutsideCopy => ({ kind: "capture", name: archiveId, at: isolatedAt })),
  ];
}
