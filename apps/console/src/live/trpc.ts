"use client";
/** The browser's typed client for the manager: hook options per procedure, over /api/trpc. */
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { createTRPCContext } from "@trpc/tanstack-react-query";

export const { TRPCProvider, useTRPC, useTRPCClient } = createTRPCContext<AdministrationRouter>();
