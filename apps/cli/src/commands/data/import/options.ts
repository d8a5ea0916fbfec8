import type { CommonOptions } from "../../shared-options.ts";
import type { SourceOptions } from "./source.ts";

export interface ImportOptions extends CommonOptions, SourceOptions {
  readonly operation: string;
  readonly rows?: string;
  readonly set?: string[];
  readonly keyFile?: string;
  readonly clientUrl?: string;
  readonly dryRun: boolean;
  readonly app?: string;
}
