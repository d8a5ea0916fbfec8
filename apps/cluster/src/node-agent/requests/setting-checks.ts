/** Checks on one host whether an address or a certificate that a setting names can be used there. */
import { realpathSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { isAbsolute, sep } from "node:path";
import { type CertificateFiles, readCertificate } from "../../adapters/certificates/certificate-files.ts";
import { messageOf } from "../../archive/file-errors.ts";
import { dataLayout } from "../../runtime/data-layout.ts";

/** Null if this host can listen there. */
export const addressProblem = (address: string): Promise<string | null> =>
  new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", ({ code }: NodeJS.ErrnoException) => resolve(`cannot listen on ${address} (${code})`));
    probe.listen({ host: address, port: 0, exclusive: true }, () => probe.close(() => resolve(null)));
  });

/** Null if this host can use the files. The key is copied to the regulators, so it must not be one of the cluster's own. */
export function certificateProblem(data: string, files: CertificateFiles): string | null {
  const layout = dataLayout(realpathSync(data));
  try {
    for (const file of [files.certificate, files.key]) {
      if (!isAbsolute(file)) return `${file}: an absolute path expected`;
      // Reading a device or a pipe might never end.
      if (statSync(file, { throwIfNoEntry: false })?.isFile() === false) return `${file}: a regular file expected`;
    }
    readCertificate(files);
    const key = realpathSync(files.key);
    const isOwn = [layout.authority, layout.nodeFolder("")].some((folder) => key.startsWith(folder + sep));
    return isOwn ? `${files.key}: a key that the cluster does not use for itself expected` : null;
  } catch (error) {
    return messageOf(error);
  }
}
