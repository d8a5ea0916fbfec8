"use client";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { TypedFilter } from "@/ui/typed-filter";
import { type BlockFilters, noFilters, writeFilters } from "./filters";

export function FilterBar({ filters, onChange }: { filters: BlockFilters; onChange: (filters: BlockFilters) => void }) {
  return (
    <search className="mb-5 grid grid-cols-2 items-end gap-3 sm:grid-cols-[minmax(0,260px)_repeat(2,minmax(0,170px))_auto]">
      <TypedFilter
        label="Search"
        className="max-sm:col-span-2"
        placeholder="name, address or reason"
        value={filters.text}
        onSettle={(text) => onChange({ ...filters, text })}
      />
      <SelectField
        label="Type"
        value={filters.type}
        onChange={({ target }) => onChange({ ...filters, type: target.value as BlockFilters["type"] })}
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
        onChange={({ target }) => onChange({ ...filters, source: target.value as BlockFilters["source"] })}
        options={[
          { value: "", label: "Any" },
          { value: "quarantine", label: "Quarantine" },
          { value: "manual", label: "Manual" },
        ]}
      />
      {writeFilters(filters) !== "" && (
        <Button look="ghost" className="justify-self-start" onClick={() => onChange(noFilters)}>
          Clear
        </Button>
      )}
    </search>
  );
}
