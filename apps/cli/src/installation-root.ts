/** Where Redoubt's own files are. `src` and `dist` are equally deep, in a clone and in the installed package. */
import { resolve } from "node:path";

/** The root of the clone, or the `dist` folder of the installed package. */
export const INSTALLATION_ROOT = resolve(import.meta.dirname, "..", "..", "..");
