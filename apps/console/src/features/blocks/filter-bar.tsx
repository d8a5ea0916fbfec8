"use client";
import { useQueryStates } from "nuqs";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { isFiltered } from "@/ui/forms/url-state";
import { TypedFilter } from "@/ui/typed-filter";
import { type BlockFilters, blockFilters } from "./filters";

export function FilterBar() {
  const [filters, onChange] = useQueryStates(blockFilters);
  return (
    <search className="mb-5 grid grid-cols-2 items-end gap-3 sm:grid-cols-[minmax(0,260px)_repeat(2,minmax(0,170px))_auto]">
      <TypedFilter
        label="Search"
        className="max-sm:col-span-2"
        placeholder="name, address or reason"
        value={filters.text}
        onSettle={(text) => onChange({ text })}
      />
      <SelectField
        label="Type"
        value={filters.type}
        onChange={({ target }) => onChange({ type: target.value as BlockFilters["type"] })}
        options={[
          { value: "", label: "Any" },
          { value: "client", label: "Client" },
          { value: "user", label: "End user" },
          { value: "address", label: "Address" },
          { value: "network", label: "Network" },
        ]}
      />
      <SelectField
        label="Source"
        value={filters.source}
        onChange={({ target }) => onChange({ source: target.value as BlockFilters["source"] })}
        options={[
          { value: "", label: "Any" },
          { value: "quarantine", label: "Quarantine" },
          { value: "manual", label: "Manual" },
        ]}
      />
      {isFiltered(filters) && (
        <Button look="ghost" className="justify-self-start" onClick={() => onChange(null)}>
          Clear
        </Button>
      )}
    </search>
  );
}
