/** Starts the cluster of the browser tests, and logs in once for all of them. */
import type { FullConfig } from "@playwright/test";
import { closeScratch, openScratch } from "../../tooling/setup/scratch.mjs";
import { LocalCluster } from "../harness/local-cluster.ts";
import { inBrowser, logIn } from "./log-in.ts";

export default async function setUp({ metadata }: FullConfig): Promise<() => Promise<unknown>> {
  const { REDOUBT_DATA: data, REDOUBT_PORT_BASE: port } = process.env;
  const cluster = new LocalCluster(data && port ? { data, portBase: Number(port) } : await openScratch("browser"));
  const tearDown = () => (data && port ? cluster.stop() : closeScratch(cluster));
  try {
    await cluster.start(metadata.flags);
    const { data, portBase, caller, access } = cluster;
    if (!access.password) throw new Error(`${data} is not empty, and its password is shown only once`);
    await inBrowser(async (page) => {
      await logIn(page, access);
      await page.context().storageState({ path: `${data}/browser-session.json` });
    });
    process.env.REDOUBT_BROWSER_RUN = JSON.stringify({ data, portBase, caller, access });
  } catch (error) {
    await tearDown();
    throw error;
  }
  return tearDown;
}
