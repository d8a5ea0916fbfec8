/** Sanitises every untrusted string before it is displayed. */
export { inert } from "@redoubt/shared";
