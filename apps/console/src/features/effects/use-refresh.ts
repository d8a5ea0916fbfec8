"use client";
import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";

/** Reloads everything the page shows; for `onSettled` of its mutations. */
export const useRefresh = (): (() => void) => useBackgroundRefresh(useTRPC().effects.pathKey()).onSettled;
