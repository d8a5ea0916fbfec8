/** The administration router's type: the only part of the manager's code that the console and the CLI import. */
export type { AdministrationRouter } from "../router.ts";
