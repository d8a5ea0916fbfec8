/**
 * Features that Redoubt builds out of ordinary objects and operations. Their names begin with `$`, which an
 * application may not use, so none of its access templates reaches them. The compiler adds their definitions.
 */
import { CREDENTIALS } from "../accounts/credentials.ts";
import { OUTBOX_BUILT_IN } from "../effects/outbox-built-in.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import type { BuiltIn } from "../records/built-in.ts";
import { INDEX_BUILT_IN } from "./index-built-in.ts";

const BUILT_INS: readonly BuiltIn[] = [CREDENTIALS, OUTBOX_BUILT_IN, INDEX_BUILT_IN];

export const builtInHandler = (operation: string): unknown =>
  BUILT_INS.find(({ handlers = {} }) => Object.hasOwn(handlers, operation))?.handlers?.[operation];

export const builtInRoutine = (operation: string): AcceptanceRoutine | undefined =>
  BUILT_INS.find(({ routines = {} }) => Object.hasOwn(routines, operation))?.routines?.[operation];
