/** Receives the bundles that `redoubt app` uploads. */
import { InvalidBundle, unpackBundle } from "../../../applications/packed-bundle.ts";
import { AdministrationError } from "../../api/actor.ts";

/** @param content the packed bundle in base64 */
export async function storeUpload(folder: string, hash: string, content: string): Promise<void> {
  try {
    await unpackBundle(Buffer.from(content, "base64"), hash, folder);
  } catch (error) {
    if (error instanceof InvalidBundle)
      throw new AdministrationError("invalid", `content: ${error.message}`, "content");
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    const cause = code === "ENOSPC" || code === "EDQUOT" ? "its disk is full" : code;
    throw new AdministrationError("unavailable", `The manager cannot store the bundle: ${cause}.`);
  }
}
