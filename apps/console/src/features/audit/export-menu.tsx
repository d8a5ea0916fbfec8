"use client";
/** Exports all entries that match the filters to a file. */
import { useMutation } from "@tanstack/react-query";
import { Download } from "lucide-react";
import { useTRPC } from "@/live/trpc";
import { ErrorText } from "@/ui/error-text";
import { Menu } from "@/ui/menu";
import { type AuditFilters, filterInput } from "./filters";

const types = { csv: "text/csv;charset=utf-8", json: "application/json" } as const;

function save(text: string, format: keyof typeof types): void {
  // Without a byte-order mark, Excel misreads non-ASCII text.
  const url = URL.createObjectURL(new Blob([format === "csv" ? "\ufeff" : "", text], { type: types[format] }));
  const link = document.createElement("a");
  link.href = url;
  link.download = `audit-${new Date().toISOString().slice(0, 10)}.${format}`;
  link.click();
  URL.revokeObjectURL(url);
}

export function ExportMenu({ filters }: { filters: AuditFilters }) {
  const write = useMutation(
    useTRPC().audit.export.mutationOptions({ onSuccess: ({ text }, { format }) => save(text, format) }),
  );
  const item = (label: string, format: keyof typeof types) => ({
    label,
    onSelect: () => write.mutate({ format, ...filterInput(filters) }),
  });
  return (
    <>
      <ErrorText error={write.error} />
      <Menu
        label="Export"
        trigger={
          <>
            <Download aria-hidden className="size-4" />
            {write.isPending ? "Exporting…" : "Export"}
          </>
        }
        items={[item("Table for spreadsheets (CSV)", "csv"), item("JSON", "json")]}
      />
    </>
  );
}
