"use client";
/** All versions: the active one, the rollback target, and who deployed each and when. */
import type { ApplicationVersion } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { Hash } from "@/ui/hash";
import { ProgressBar } from "@/ui/progress";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import type { Service } from "../health/service";
import { useService } from "../health/use-service";

interface StateLabel {
  tone: Tone;
  title: string;
}

const inactiveLabels: Record<Exclude<ApplicationVersion["state"], "current">, StateLabel> = {
  loading: { tone: "accent", title: "loading" },
  building: { tone: "accent", title: "building indexes" },
  previous: { tone: "idle", title: "previous" },
  retired: { tone: "idle", title: "retired" },
};

const activeLabels: Record<Service["state"], StateLabel> = {
  healthy: { tone: "good", title: "serves" },
  "at-risk": { tone: "good", title: "serves" },
  down: { tone: "bad", title: "active, service down" },
  unknown: { tone: "idle", title: "active" },
};

export interface VersionsTableProps {
  versions: readonly ApplicationVersion[];
  current: string;
  selected: string;
  onSelect: (hash: string) => void;
}

export function VersionsTable({ versions, selected, onSelect }: VersionsTableProps) {
  const { service } = useService();
  return (
    <Table label="Versions" stacks>
      <Head titles={["Version", "State", "Trial", "Loaded by", "Bundle", "Deployed by", "Deployed"]} />
      <tbody>
        {versions.map((version) => (
          <Row
            key={`${version.hash} ${version.deployedAt}`}
            className={version.hash === selected ? "bg-accent-soft" : "hover:bg-hover/60"}
          >
            <RowHeader className="whitespace-nowrap">
              <button
                type="button"
                aria-pressed={version.hash === selected}
                onClick={() => onSelect(version.hash)}
                className="rounded-sm underline-offset-2 hover:underline"
              >
                {inert(version.name)} {formatCount(version.version)}
              </button>
            </RowHeader>
            <Cell>
              <State version={version} service={service} />
            </Cell>
            <Cell data-label="Trial" className="min-w-36">
              <Trial version={version} />
            </Cell>
            <Cell data-label="Loaded by" className="whitespace-nowrap">
              <Loaded version={version} service={service} />
            </Cell>
            <Cell data-label="Bundle">
              <Hash value={version.hash} />
            </Cell>
            <Cell data-label="Deployed by" className="whitespace-nowrap">
              {inert(version.deployedBy)}
            </Cell>
            <Cell data-label="Deployed">
              <Time iso={version.deployedAt} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

interface CellProps {
  version: ApplicationVersion;
  service: Service;
}

function State({ version: { state }, service }: CellProps) {
  const { tone, title } = state === "current" ? activeLabels[service.state] : inactiveLabels[state];
  return <Status tone={tone}>{title}</Status>;
}

function Trial({ version: { trial, state, version } }: { version: ApplicationVersion }) {
  if (trial === null) return <span className="text-ink-faint">{state === "current" ? "none" : "–"}</span>;
  return (
    <span className="flex items-center gap-2">
      <span className="w-16">
        <ProgressBar label={`Trial of version ${version}`} done={trial.requests} total={trial.of} />
      </span>
      <span className="whitespace-nowrap text-xs">
        {formatCount(trial.requests)} of {formatCount(trial.of)} requests
      </span>
    </span>
  );
}

/** Servers that are down are not counted, so a full count is good news only in a healthy cluster. */
function Loaded({ version, service }: CellProps) {
  const { loaded, of } = version.servers;
  const complete: Tone = service.state === "healthy" ? "good" : "idle";
  if (of === 0) return <span className="text-ink-faint">–</span>;
  return (
    <Status tone={loaded === of ? complete : "warn"}>
      {formatCount(loaded)} of {formatCount(of)} running servers
    </Status>
  );
}
