"use client";
import { useQueryStates } from "nuqs";
import { titleOf } from "@/text/format";
import { Button } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { isFiltered } from "@/ui/forms/url-state";
import { TypedFilter } from "@/ui/typed-filter";
import { type AuditFilters, filterParsers, outcomes } from "./filters";

export function FilterBar() {
  const [filters, setFilters] = useQueryStates(filterParsers);
  /** Changing a filter returns to the first page. */
  const set = (name: keyof AuditFilters) => (value: string) => setFilters({ before: null, [name]: value });
  return (
    <search className="mb-4 grid grid-cols-2 items-end gap-3 sm:grid-cols-3 lg:grid-cols-[repeat(6,minmax(0,170px))_auto]">
      <TypedFilter label="Search" placeholder="anything" value={filters.text} onSettle={set("text")} />
      <TypedFilter label="User" value={filters.actor} onSettle={set("actor")} />
      <TypedFilter label="Action" placeholder="such as quarantine" value={filters.action} onSettle={set("action")} />
      <SelectField
        label="Outcome"
        value={filters.outcome}
        onChange={(event) => set("outcome")(event.target.value)}
        options={[{ value: "", label: "Any" }, ...outcomes.map((value) => ({ value, label: titleOf(value) }))]}
      />
      <TextField label="From" type="date" value={filters.from} onChange={(event) => set("from")(event.target.value)} />
      <TextField label="To" type="date" value={filters.to} onChange={(event) => set("to")(event.target.value)} />
      {isFiltered(filters) && (
        <Button look="ghost" className="justify-self-start" onClick={() => setFilters(null)}>
          Clear
        </Button>
      )}
    </search>
  );
}
