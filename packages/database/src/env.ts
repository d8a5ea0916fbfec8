/** The environment variables that locate the system's certificate authorities. The only file of this package that reads them. */
export interface TrustEnvironment {
  readonly file: string | undefined;
  readonly folders: readonly string[];
  readonly extraFile: string | undefined;
}

export function readTrustEnvironment(): TrustEnvironment {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: folders = "", NODE_EXTRA_CA_CERTS: extraFile } = process.env;
  return { file: file || undefined, folders: folders.split(":").filter(Boolean), extraFile: extraFile || undefined };
}
