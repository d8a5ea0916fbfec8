"use client";
/** The bundles on the manager's node, with a preview of what deploying each would change. */
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { ApplicationsStatus } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { CommandLine, Hash } from "@/ui/hash";
import { Empty } from "@/ui/page";
import { Badge, Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { CandidateButton } from "./candidate";
import { acceptFlag } from "./comparison";

export function Bundles({ bundles, candidate }: Pick<ApplicationsStatus, "bundles" | "candidate">) {
  const [checked, setChecked] = useState<string | null>(null);
  if (bundles.length === 0)
    return (
      <Empty title="No other bundles">
        <code>npx redoubt app check FOLDER</code> says whether another version may take the place of the one that
        serves.
      </Empty>
    );
  return (
    <ul className="divide-y divide-line rounded-md border border-line bg-surface">
      {bundles.map(({ hash, name, version, bundledAt }) => (
        <li key={hash} className="px-3 py-2">
          <div className="flex flex-wrap items-center gap-x-4 gap-y-1">
            <span className="font-medium">
              {inert(name)} {formatCount(version)}
            </span>
            <Hash value={hash} />
            {hash === candidate?.hash && <Badge tone="accent">Candidate for replays</Badge>}
            <span className="text-ink-faint text-xs">
              bundled <Time iso={bundledAt} />
            </span>
            <Button
              size="sm"
              className="ml-auto"
              aria-expanded={checked === hash}
              onClick={() => setChecked(checked === hash ? null : hash)}
            >
              Check
            </Button>
            <CandidateButton hash={hash} isCandidate={hash === candidate?.hash} />
          </div>
          {checked === hash && <Check hash={hash} />}
        </li>
      ))}
    </ul>
  );
}

function Check({ hash }: { hash: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.applications.check.queryOptions({ hash }), retry: false });
  if (data === undefined)
    return (
      <div className="mt-2">
        <Unavailable error={error} what="the comparison" />
      </div>
    );
  const problems = data.problems.filter(({ accept }) => accept === undefined);
  const [tone, verdict] =
    problems.length > 0
      ? (["bad", "Cannot be deployed"] as const)
      : data.consents.length > 0
        ? (["warn", "Needs your consent"] as const)
        : (["good", "Compatible"] as const);
  const lines = [
    ...problems.map((each) => ({ ...each, tone: "bad" as const })),
    ...[...data.consents, ...data.notes].map((each) => ({ ...each, tone: "warn" as const })),
  ];
  return (
    <div className="mt-2 flex flex-col gap-1.5 border-line border-t pt-2">
      <Status tone={tone} className="font-medium">
        {verdict}
      </Status>
      {lines.map(({ where, field, message, tone }) => (
        <Status key={`${where} ${field} ${message}`} tone={tone} wrap>
          <span className="text-ink">
            {inert(where)}, {inert(field)}:
          </span>{" "}
          {inert(message)}
        </Status>
      ))}
      <Status tone={data.rollback.possible ? "good" : "warn"} wrap>
        {inert(data.rollback.sentence || "It can be rolled back.")}
      </Status>
      {problems.length === 0 && (
        <div className="max-w-xl">
          <CommandLine command={`npx redoubt app deploy FOLDER ${acceptFlag(data.consents)}--reason "…"`} />
        </div>
      )}
    </div>
  );
}
