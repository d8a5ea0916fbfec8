"use client";
import { findings, findingTitles, quarantineReasons, quarantineStates, reviewStateTitles } from "@redoubt/shared";
import { titleOf } from "@/text/format";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { TypedFilter } from "@/ui/typed-filter";
import { type Filters, groupings, noFilters, writeFilters } from "./filters";
import { reasonTitles } from "./words";

export interface FilterBarProps {
  filters: Filters;
  onChange: (filters: Filters) => void;
}

export function FilterBar({ filters, onChange }: FilterBarProps) {
  return (
    <search className="grid grid-cols-2 items-end gap-3 sm:grid-cols-4 xl:grid-cols-[repeat(7,minmax(0,150px))_auto]">
      <SelectField
        label="Group by"
        value={filters.by}
        onChange={(event) => onChange({ ...filters, by: event.target.value as Filters["by"] })}
        options={groupings.map((by) => ({ value: by, label: titleOf(by) }))}
      />
      <SelectField
        label="Verdict"
        value={filters.finding ?? ""}
        onChange={(event) =>
          onChange({ ...filters, finding: findings.find((each) => each === event.target.value) ?? null })
        }
        options={[{ value: "", label: "Any" }, ...findings.map((value) => ({ value, label: findingTitles[value] }))]}
      />
      <SelectField
        label="State"
        value={filters.state}
        onChange={(event) => onChange({ ...filters, state: event.target.value as Filters["state"] })}
        options={[
          { value: "open", label: "Undecided" },
          { value: "all", label: "All" },
          ...quarantineStates.map((state) => ({ value: state, label: reviewStateTitles[state] })),
        ]}
      />
      <SelectField
        label="Stopped by"
        value={filters.reason ?? ""}
        onChange={(event) =>
          onChange({ ...filters, reason: quarantineReasons.find((each) => each === event.target.value) ?? null })
        }
        options={[
          { value: "", label: "Any" },
          ...quarantineReasons.map((reason) => ({ value: reason, label: reasonTitles[reason] })),
        ]}
      />
      <TypedFilter
        label="Operation"
        value={filters.operation}
        onSettle={(operation) => onChange({ ...filters, operation })}
      />
      <TypedFilter label="Client" value={filters.client} onSettle={(client) => onChange({ ...filters, client })} />
      <TypedFilter label="Address" value={filters.host} onSettle={(host) => onChange({ ...filters, host })} />
      {writeFilters(filters) !== "" && (
        <Button look="ghost" className="justify-self-start" onClick={() => onChange(noFilters)}>
          Clear
        </Button>
      )}
    </search>
  );
}
