/**
 * The host's files in /etc that a server with a private file system reads. Tools replace them by renaming, and a mount
 * of a single file would keep showing the old one. So the agent keeps copies in a folder, and the server gets that
 * folder and links into it.
 */
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { tryWrite } from "../../adapters/disk/file-systems.ts";
import { versionOf } from "../../adapters/disk/file-version.ts";
import type { Mount } from "./view.ts";

/** Name resolution, the dynamic loader's cache, and the trusted authorities of systems that keep them in one file. */
const HOST_FILES: readonly string[] = [
  ...["hosts", "resolv.conf", "nsswitch.conf", "host.conf", "gai.conf", "ld.so.cache"],
  ...["ssl/cert.pem", "ssl/ca-bundle.pem"],
];
const MOUNT_POINT = "/etc/.copies";

export class HostFiles {
  readonly #folder: string;
  readonly #etc: string;
  /** The version of the original that each copy was made from. */
  readonly #copied = new Map<string, string>();

  /** @param parent a folder for the copies. It is never removed, because running servers have them mounted. */
  constructor(parent: string, etc = "/etc") {
    this.#folder = join(parent, "etc");
    this.#etc = etc;
  }

  /** Makes the copies. A file that cannot be copied, as on a full disk, is mounted itself. */
  mounts(): Mount[] {
    const hasFolder = tryWrite(() => {
      mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      chmodSync(this.#folder, 0o755);
    });
    this.refresh();
    const files = HOST_FILES.flatMap((name): Mount[] => {
      const [path, source] = [join("/etc", name), join(this.#etc, name)];
      if (existsSync(source) && !(hasFolder && existsSync(this.#copyOf(name))))
        return [{ path, access: "read", source }];
      return [{ path, access: "link", source: relative(dirname(path), join(MOUNT_POINT, basename(name))) }];
    });
    return hasFolder ? [{ path: MOUNT_POINT, access: "read", source: this.#folder }, ...files] : files;
  }

  /** Call regularly. After an error the old copy stays, and the next call tries again. */
  refresh(): void {
    if (!existsSync(this.#folder)) return;
    for (const name of HOST_FILES)
      try {
        this.#copy(name);
      } catch {
        this.#copied.delete(name);
      }
  }

  #copy(name: string): void {
    const [original, copy] = [join(this.#etc, name), this.#copyOf(name)];
    const found = statSync(original, { throwIfNoEntry: false });
    const version = versionOf(found);
    if (this.#copied.get(name) === version) return;
    if (found) replaceFile(copy, readFileSync(original), { flush: false, prepare: (draft) => chmodSync(draft, 0o644) });
    else rmSync(copy, { force: true });
    this.#copied.set(name, version);
  }

  #copyOf(name: string): string {
    return join(this.#folder, basename(name));
  }
}
