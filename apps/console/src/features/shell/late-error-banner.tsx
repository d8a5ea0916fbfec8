"use client";
import { useQueryClient } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { watchLateErrors } from "@/live/late-errors";
import { problemOf } from "@/live/problem";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";

/** Shows the errors of closed forms, oldest first. It floats, because the user may have scrolled away from the top. */
export function LateErrorBanner() {
  const cache = useQueryClient().getMutationCache();
  const [errors, setErrors] = useState<Error[]>([]);
  useEffect(() => watchLateErrors(cache, (error) => setErrors((earlier) => [...earlier, error])), [cache]);
  if (errors.length === 0) return null;
  return (
    <div className="fixed inset-x-4 bottom-4 z-40 mx-auto max-w-2xl rounded-md bg-surface shadow-lg">
      <Banner
        tone="bad"
        urgent
        title="An error arrived after its form had closed"
        action={<Button onClick={() => setErrors((earlier) => earlier.slice(1))}>Dismiss</Button>}
      >
        {problemOf(errors[0]).sentence}
      </Banner>
    </div>
  );
}
