"use client";
import { findings, findingTitles, quarantineReasons, quarantineStates, reviewStateTitles } from "@redoubt/shared";
import { ListFilter } from "lucide-react";
import { type ReactNode, useState } from "react";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { TypedFilter } from "@/ui/typed-filter";
import { type Filters, groupings } from "./filters";
import { reasonTitles } from "../words";

interface FiltersProps {
  filters: Filters;
  onChange: (changed: Partial<Filters>) => void;
}

const unlabelled = "gap-0! [&>label]:sr-only";

/** The state and the grouping are always in view. The other filters open in a row of their own. */
export function FilterBar({ filters, onChange, children }: FiltersProps & { children: ReactNode }) {
  const { by, state, ...others } = filters;
  const active = Object.values(others).filter(Boolean).length;
  const [wanted, setWanted] = useState<boolean | null>(null);
  const isOpen = wanted ?? active > 0;
  return (
    <>
      <SelectField
        label="State"
        className={unlabelled}
        value={state}
        onChange={(event) => onChange({ state: event.target.value as Filters["state"] })}
        options={[
          { value: "open", label: "Undecided" },
          { value: "all", label: "All" },
          ...quarantineStates.map((value) => ({
            value,
            label: value === "released" ? "Run or unblocked" : reviewStateTitles[value],
          })),
        ]}
      />
      <SelectField
        label="Group by"
        className={unlabelled}
        value={by}
        onChange={(event) => onChange({ by: event.target.value as Filters["by"] })}
        options={groupings.map((value) => ({ value, label: value === "request" ? "Not grouped" : `By ${value}` }))}
      />
      <Button aria-expanded={isOpen} onClick={() => setWanted(!isOpen)}>
        <ListFilter aria-hidden className="size-4" />
        Filters{active > 0 && ` (${active})`}
      </Button>
      {children}
      {isOpen && (
        <search className="grid w-full grid-cols-2 items-end gap-x-3 gap-y-2 sm:grid-cols-3 xl:grid-cols-[repeat(5,minmax(0,150px))_minmax(0,1fr)]">
          <Others
            filters={filters}
            onChange={(changed) => {
              setWanted(true);
              onChange(changed);
            }}
          />
          {active > 0 && (
            <p className="flex min-w-0 items-center gap-2 text-ink-soft max-sm:col-span-2">
              {filters.check !== "" && <span className="truncate">Only “{inert(filters.check)}”</span>}
              <Button
                look="ghost"
                onClick={() => onChange({ finding: "", reason: "", operation: "", check: "", client: "", host: "" })}
              >
                Clear
              </Button>
            </p>
          )}
        </search>
      )}
    </>
  );
}

function Others({ filters, onChange }: FiltersProps) {
  return (
    <>
      <SelectField
        label="Verdict"
        value={filters.finding}
        onChange={(event) => onChange({ finding: findings.find((each) => each === event.target.value) ?? "" })}
        options={[{ value: "", label: "Any" }, ...findings.map((value) => ({ value, label: findingTitles[value] }))]}
      />
      <SelectField
        label="Stopped by"
        value={filters.reason}
        onChange={(event) => onChange({ reason: quarantineReasons.find((each) => each === event.target.value) ?? "" })}
        options={[
          { value: "", label: "Any" },
          ...quarantineReasons.map((reason) => ({ value: reason, label: reasonTitles[reason] })),
        ]}
      />
      <TypedFilter label="Operation" value={filters.operation} onSettle={(operation) => onChange({ operation })} />
      <TypedFilter label="Client" value={filters.client} onSettle={(client) => onChange({ client })} />
      <TypedFilter label="Address" value={filters.host} onSettle={(host) => onChange({ host })} />
    </>
  );
}
