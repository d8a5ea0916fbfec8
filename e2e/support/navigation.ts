import type { Page } from "@playwright/test";

/** Opens a section of the console as a person would, and optionally one of its tabs. */
export async function open(page: Page, section: string, tab?: string): Promise<void> {
  await page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link", { name: section }).click();
  if (tab === undefined) return;
  const link = page.getByRole("navigation", { name: `${section} pages` }).getByRole("link", { name: tab });
  await link.click();
  await link.and(page.locator("[aria-current=page]")).waitFor();
}
