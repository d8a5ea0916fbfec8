/** A manager issues its own certificate: it holds the CA, and nothing else is running at a cold start. */
import { openCertificateAuthority } from "../../adapters/certificates/certificate-authority.ts";
import type { CertificateAuthority } from "../../adapters/certificates/index.ts";
import { readStaged } from "../../adapters/certificates/staged-secrets.ts";
import { serialQueue } from "../../runtime/async/promises.ts";
import { certifyHere } from "../../runtime/identity-files.ts";
import { IDENTITY_POLL_MS, isIdentityOld } from "../../runtime/identity-renewal.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";

/** Resolves with a function that returns the authority in use, which only a rotation changes. */
export async function keepIdentity(server: ServerProcess): Promise<() => Promise<CertificateAuthority>> {
  const { layout, environment, log } = server;
  const folder = layout.tls(environment.node, environment.server);
  const serially = serialQueue();
  let authority = await openCertificateAuthority(layout.authority);
  await certifyHere(authority, environment, folder);
  const renew = async (): Promise<CertificateAuthority> => {
    const isRotating = authority.trustedPem !== authority.certificatePem || readStaged(layout.authority) !== undefined;
    const next = isRotating ? await openCertificateAuthority(layout.authority) : authority;
    if (next.trustedPem === authority.trustedPem && !isIdentityOld(folder)) return authority;
    await certifyHere(next, environment, folder);
    authority = next;
    server.identityChanged();
    return authority;
  };
  const onFailure = (error: unknown): void =>
    log.error({ error: String(error) }, "the manager's own certificate could not be renewed");
  server.regularly(() => void serially(renew).catch(onFailure), IDENTITY_POLL_MS);
  return () => serially(renew);
}
