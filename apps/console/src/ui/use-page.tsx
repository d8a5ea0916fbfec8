"use client";
/** Pagination of a list that is loaded as a whole. */
import { type ReactNode, useState } from "react";
import { Button } from "./button";

export function usePage<Item>(items: readonly Item[], what: string, size = 20): { shown: Item[]; pager: ReactNode } {
  const [wanted, setPage] = useState(0);
  const last = Math.max(0, Math.ceil(items.length / size) - 1);
  const page = Math.min(wanted, last);
  const shown = items.slice(page * size, (page + 1) * size);
  const pager = last > 0 && (
    <nav aria-label={`Pages of ${what}`} className="mt-2 flex items-center gap-2">
      <p className="mr-auto text-ink-faint text-xs">
        {page * size + 1} to {page * size + shown.length} of {items.length}
      </p>
      <Button size="sm" disabled={page === 0} onClick={() => setPage(page - 1)}>
        Previous
      </Button>
      <Button size="sm" disabled={page === last} onClick={() => setPage(page + 1)}>
        Next
      </Button>
    </nav>
  );
  return { shown, pager };
}
