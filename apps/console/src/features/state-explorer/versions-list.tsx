"use client";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { FoundVersion } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { useHydrated } from "@/ui/clock";
import { SelectField, TextField } from "@/ui/field";
import { Hash } from "@/ui/hash";
import { PlainLink } from "@/ui/link";
import { Empty } from "@/ui/page";
import { Pages } from "@/ui/pages";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { TypedFilter } from "@/ui/typed-filter";
import { Unavailable } from "@/ui/unavailable";
import type { ListProps } from "./objects-list";
import { ReadsTable } from "./reads-table";
import { RequestSummary } from "./request-summary";
import {
  addressOf,
  addressOfObject,
  addressOfRequest,
  fromLocalField,
  isRequestId,
  toLocalField,
  versionsInput,
} from "./search";
import { keyOf, versionTones } from "./version-tones";

export function VersionsList({ search, onChange }: ListProps) {
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.state.versions.queryOptions(versionsInput(search)),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  const [frozen, setFrozen] = useState<typeof data | null>(null);
  const shown = frozen ?? data;
  const hold = (present: boolean) => setFrozen(present ? data : null);
  const isOfReads = search.show === "reads";
  const count = (isOfReads ? shown?.reads : shown?.versions)?.length ?? 0;
  return (
    <>
      <Filters search={search} onChange={onChange} />
      {search.request !== "" && <RequestSummary requestId={search.request} />}
      {data?.unverifiedUnknown && (
        <p className="mb-2">
          <Status tone="warn" wrap>
            No state replica answers: pending and invalid versions are not shown.
          </Status>
        </p>
      )}
      {data === undefined || shown === undefined || shown === null ? (
        <Unavailable error={error} what="the versions" />
      ) : count === 0 ? (
        <Nothing search={search} keptFrom={data.keptFrom} />
      ) : (
        <>
          {isOfReads ? (
            <ReadsTable reads={shown.reads ?? []} onPresence={hold} />
          ) : (
            <VersionsTable versions={shown.versions} onPresence={hold} />
          )}
          <Pages
            shown={`${plural(count, isOfReads ? "read" : "version")}, newest first.${frozen === null ? "" : " Updates pause while you are in the table."}`}
            first={search.before === "" ? null : addressOf({ ...search, before: "" })}
            firstTitle="Newest"
            next={data.next === null ? null : addressOf({ ...search, before: data.next })}
            nextTitle="Older"
          />
          {data.next === null && data.keptFrom !== null && <Window keptFrom={data.keptFrom} />}
        </>
      )}
    </>
  );
}

/** Shown at the end of a search, so that expired history is not mistaken for no history. */
function Window({ keptFrom }: { keptFrom: string }) {
  return (
    <p className="mt-2 text-ink-soft">
      Nothing older than the retention window is found: the masters keep every version since <Time iso={keptFrom} />.
    </p>
  );
}

function Filters({ search, onChange }: ListProps) {
  const trpc = useTRPC();
  const { data: status } = useQuery(trpc.cluster.status.queryOptions());
  const hydrated = useHydrated();
  const running = (status?.nodes ?? [])
    .flatMap(({ servers }) => servers)
    .filter(({ component }) => component === "execution-server")
    .map(({ name }) => name);
  // A server that no longer runs may still have versions.
  const servers = [...new Set([...running, ...(search.server === "" ? [] : [search.server])])].sort((one, other) =>
    one.localeCompare(other, "en", { numeric: true }),
  );
  const filter = (part: Partial<typeof search>) => onChange({ ...part, before: "" });
  const time = (label: string, name: "from" | "to") => (
    <TextField
      label={label}
      type="datetime-local"
      value={hydrated ? toLocalField(search[name]) : ""}
      onChange={(event) => filter({ [name]: fromLocalField(event.target.value) })}
    />
  );
  return (
    <search className="mb-4 grid grid-cols-1 items-start gap-3 sm:grid-cols-2 lg:grid-cols-[minmax(0,2fr)_repeat(4,minmax(0,1fr))]">
      <TypedFilter
        label="Request ID"
        value={search.request}
        onSettle={(request) => filter({ request: request.toLowerCase() })}
        faultOf={(typed) => (isRequestId(typed.toLowerCase()) ? null : "Enter all 64 hex digits of the ID.")}
      />
      <SelectField
        label="Execution server"
        value={search.server}
        onChange={(event) => filter({ server: event.target.value })}
        options={[{ value: "", label: "Any" }, ...servers.map((server) => ({ value: server, label: server }))]}
      />
      <SelectField
        label="Status"
        value={search.status}
        onChange={(event) => filter({ status: event.target.value as typeof search.status })}
        options={[
          { value: "", label: "Any" },
          { value: "verified", label: "Verified" },
          { value: "pending", label: "Pending" },
          { value: "invalid", label: "Invalid" },
        ]}
      />
      {time("Decided from", "from")}
      {time("Until", "to")}
    </search>
  );
}

function Nothing({ search, keptFrom }: { search: ListProps["search"]; keptFrom: string | null }) {
  const window = keptFrom !== null && <Window keptFrom={keptFrom} />;
  if (search.show === "reads")
    return (
      <Empty title="No matching reads">
        Replicas keep only the newest read-only requests, in memory.
        {window}
      </Empty>
    );
  if (search.request !== "" && search.status === "")
    return (
      <Empty title="This request wrote no versions">
        A request that only reads, or is refused by the application, changes nothing.
        {window}
      </Empty>
    );
  return (
    <Empty title="No version matches">
      New versions that match appear here automatically.
      {window}
    </Empty>
  );
}

interface VersionsTableProps {
  versions: readonly FoundVersion[];
  onPresence: (present: boolean) => void;
}

function VersionsTable({ versions, onPresence }: VersionsTableProps) {
  return (
    <Table label="Versions" stacks onPresence={onPresence}>
      <Head titles={["Object", { figures: "Version" }, "Status", "Request", "Executed by", "Tested by", "Decided"]} />
      <tbody>
        {versions.map((version) => (
          <VersionRow key={`${version.object} ${keyOf(version)}`} version={version} />
        ))}
      </tbody>
    </Table>
  );
}

const columns = 7;

function VersionRow({ version }: { version: FoundVersion }) {
  const { status, why, toldBy = [] } = version;
  return (
    <>
      <Row className={classes("hover:bg-hover/60", why !== undefined && "border-b-0")}>
        <RowHeader className="max-w-64 truncate">
          <PlainLink href={addressOfObject(version.object, version)}>{inert(version.object)}</PlainLink>
        </RowHeader>
        <Cell data-label="Version" numeric>
          {formatCount(version.number)}
        </Cell>
        <Cell>
          <Status tone={versionTones[status]}>{status}</Status>
        </Cell>
        <Cell data-label="Request">
          <PlainLink href={addressOfRequest(version.requestId)}>
            <Hash value={version.requestId} />
          </PlainLink>
        </Cell>
        <Cell data-label="Executed by" className="whitespace-nowrap">
          {version.executionServer}
        </Cell>
        <Cell data-label="Tested by" className="whitespace-nowrap text-ink-soft">
          {version.testers.join(", ") || "–"}
        </Cell>
        <Cell data-label="Decided">{status === "pending" ? "not yet" : <Time iso={version.at} />}</Cell>
      </Row>
      {why !== undefined && (
        <Row>
          <td colSpan={columns} className="px-2.5 pb-2 text-ink-soft text-xs">
            {inert(why)}
            {toldBy.length === 1 && ` Only ${toldBy[0]} reports it.`}
          </td>
        </Row>
      )}
    </>
  );
}
