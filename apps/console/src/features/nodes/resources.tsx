"use client";
/** The disks, certificates and databases that the cluster depends on. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatBytes } from "@/text/format";
import { inert } from "@/text/inert";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";

interface Resource {
  name: string;
  tone: "good" | "warn" | "bad";
  state: string;
  details: string;
}

const certificateNames = { clients: "the client API", "public-url": "the public URL", console: "the console" };
const certificateStates = {
  ok: "Valid",
  expiring: "Expires soon",
  expired: "Expired",
  "not-yet-valid": "Not valid yet",
};

function resourcesOf({ disks, certificates, databases }: Answers["cluster"]["status"]["health"]): Resource[] {
  return [
    ...disks.map(
      ({ path, state, fault, freeBytes, sizeBytes }): Resource => ({
        name: `Disk ${path}`,
        tone: state === "ok" ? "good" : state === "low" ? "warn" : "bad",
        state: state === "ok" ? "Writable" : state === "low" ? "Nearly full" : "Not writable",
        details: `${fault === null ? "" : `It ${fault}. `}${formatBytes(freeBytes)} of ${formatBytes(sizeBytes)} free`,
      }),
    ),
    ...certificates.map(
      ({ name, state, expiresAt, filesProblem }): Resource => ({
        name: `Certificate of ${certificateNames[name]}`,
        tone:
          state === "ok" && filesProblem === null ? "good" : state === "ok" || state === "expiring" ? "warn" : "bad",
        state: state === "ok" && filesProblem !== null ? "Files unusable" : certificateStates[state],
        details: `Valid until ${expiresAt.slice(0, 16).replace("T", " ")} UTC${filesProblem === null ? "" : `. ${filesProblem}`}`,
      }),
    ),
    ...databases.map(
      ({ name, problem }): Resource => ({
        name: `Database ${name}`,
        tone: problem === null ? "good" : "bad",
        state: problem === null ? "Available" : "Unavailable",
        details: problem ?? "",
      }),
    ),
  ];
}

export function Resources({ className }: { className: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.cluster.status.queryOptions(), refetchInterval: beatMs });
  return (
    <Section id="resources" title="Disks, certificates and databases" className={className}>
      {data === undefined ? (
        <Unavailable error={error} what="the resources" />
      ) : (
        <Table label="Resources" stacks>
          <Head titles={["Resource", "State", "Details"]} />
          <tbody>
            {resourcesOf(data.health).map(({ name, tone, state, details }) => (
              <Row key={name}>
                <RowHeader className="break-all">{inert(name)}</RowHeader>
                <Cell>
                  <Status tone={tone}>{state}</Status>
                </Cell>
                <Cell className="break-words">{inert(details)}</Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </Section>
  );
}
