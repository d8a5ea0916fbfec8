"use client";
import { Button } from "@/ui/button";
import { useHydrated } from "@/ui/clock";
import { SelectField, TextField } from "@/ui/field";
import { TypedFilter } from "@/ui/typed-filter";
import { fromLocalField, toLocalField } from "../state-explorer/search";
import { type IncidentFilter, severities, states } from "./inputs";

/** Next follows the URL without loading the page again. */
function set(name: keyof IncidentFilter, value: string): void {
  const query = new URLSearchParams(window.location.search);
  if (value === "") query.delete(name);
  else query.set(name, value);
  window.history.replaceState(null, "", query.size === 0 ? "/incidents" : `/incidents?${query}`);
}

const setSubject = (value: string) => set("subject", value);
const setText = (value: string) => set("text", value);

export function FilterBar({ filter, isFiltered }: { filter: IncidentFilter; isFiltered: boolean }) {
  const hydrated = useHydrated();
  return (
    <search aria-label="Incident filters" className="mb-4 grid grid-cols-2 items-end gap-3 sm:flex sm:flex-wrap">
      <SelectField
        label="State"
        className="sm:w-52"
        options={states}
        value={filter.state}
        onChange={({ target }) => set("state", target.value)}
      />
      <SelectField
        label="Severity"
        className="sm:w-32"
        options={severities}
        value={filter.severity}
        onChange={({ target }) => set("severity", target.value)}
      />
      <TypedFilter label="Server, node or client" className="sm:w-48" value={filter.subject} onSettle={setSubject} />
      <TypedFilter label="Title contains" className="sm:w-48" value={filter.text} onSettle={setText} />
      <TextField
        label="Active since"
        type="datetime-local"
        className="col-span-2"
        value={hydrated ? toLocalField(filter.from) : ""}
        onChange={({ target }) => set("from", fromLocalField(target.value))}
      />
      {isFiltered && (
        <Button look="ghost" onClick={() => window.history.replaceState(null, "", "/incidents")}>
          Clear filters
        </Button>
      )}
    </search>
  );
}
