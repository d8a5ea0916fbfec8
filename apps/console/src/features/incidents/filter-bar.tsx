"use client";
import { useQueryStates } from "nuqs";
import { Button } from "@/ui/button";
import { useHydrated } from "@/ui/clock";
import { SelectField, TextField } from "@/ui/field";
import { isFiltered } from "@/ui/forms/url-state";
import { TypedFilter } from "@/ui/typed-filter";
import { fromLocalField, toLocalField } from "../state-explorer/search";
import { filterParsers, type IncidentFilter, severities, states } from "./inputs";

export function FilterBar() {
  const [filter, set] = useQueryStates(filterParsers);
  const hydrated = useHydrated();
  return (
    <search aria-label="Incident filters" className="mb-4 grid grid-cols-2 items-end gap-3 sm:flex sm:flex-wrap">
      <SelectField
        label="State"
        className="sm:w-52"
        options={states}
        value={filter.state}
        onChange={({ target }) => set({ state: target.value as IncidentFilter["state"] })}
      />
      <SelectField
        label="Severity"
        className="sm:w-32"
        options={severities}
        value={filter.severity}
        onChange={({ target }) => set({ severity: target.value as IncidentFilter["severity"] })}
      />
      <TypedFilter
        label="Server, node or client"
        className="sm:w-48"
        value={filter.subject}
        onSettle={(subject) => set({ subject })}
      />
      <TypedFilter label="Title contains" className="sm:w-48" value={filter.text} onSettle={(text) => set({ text })} />
      <TextField
        label="Active since"
        type="datetime-local"
        className="col-span-2"
        value={hydrated ? toLocalField(filter.from) : ""}
        onChange={({ target }) => set({ from: fromLocalField(target.value) })}
      />
      {isFiltered(filter) && (
        <Button look="ghost" onClick={() => set(null)}>
          Clear filters
        </Button>
      )}
    </search>
  );
}
