import type { Page } from "@playwright/test";

/** Confirms the question that a button has just asked. */
export const confirm = (page: Page): Promise<void> =>
  page.getByRole("dialog", { name: /\?$/ }).getByRole("button").last().click();
