import { afterEach, beforeEach } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "./temporary-directory.ts";

/** A new folder for each test of a file. Call it before the file's own hooks, so that the folder outlasts them. */
export function useScratch(): { readonly path: string } {
  let scratch: TemporaryDirectory;
  beforeEach(() => {
    scratch = temporaryDirectory();
  });
  afterEach(() => scratch.remove());
  return {
    get path() {
      return scratch.path;
    },
  };
}
