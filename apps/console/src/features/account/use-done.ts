"use client";
import { useRouter } from "next/navigation";

/** Closes the dialog, and renders the account's page again. */
export function useDone(onClose: () => void): () => void {
  const router = useRouter();
  return () => {
    onClose();
    router.refresh();
  };
}
