/** Makes the new secrets of a rotation, and says what a manager's files hold in each of its phases. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { newAuthority } from "../../../adapters/certificates/certificate-authority.ts";
import { generateEvidenceKeyPair } from "../../../adapters/certificates/index.ts";
import {
  AUTHORITY_CERTIFICATE,
  MEMBERSHIP_PRIVATE_KEY,
  readStaged,
  STAGED_FILE,
  type StagedSecrets,
} from "../../../adapters/certificates/staged-secrets.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { type SecretFiles, textOrNull, writeSecretFiles } from "../../../adapters/disk/secret-files.ts";
import { rotatedUserKeys } from "../../../traffic-regulator/end-users/user-keys.ts";
import { RETIRED_KEYS_FILE, readRetiredKeys } from "../../access/audit/retired-keys.ts";
import { recordRotatedKeys } from "../../overview/resources/key-records.ts";
import type { RotationPhase, SecretGroup } from "../../storage/stored-rotation.ts";

const paths = dataLayout("");
const STAGED = join(paths.authority, STAGED_FILE);
const RETIRED = join(paths.authority, RETIRED_KEYS_FILE);
const AUTHORITY_KEY = join(paths.authority, "key.pem");
const AUTH_SECRET = join(paths.secrets, "auth-secret");
const ALERT_KEY = join(paths.secrets, "webhook-key");
/** Staged first, because it makes sense of a folder in which only some of the others are replaced. */
const ALL_PATHS = [
  ...[STAGED, RETIRED, AUTHORITY_KEY, AUTHORITY_CERTIFICATE, MEMBERSHIP_PRIVATE_KEY, `${MEMBERSHIP_PRIVATE_KEY}.pub`],
  ...[paths.userKey, paths.adminToken, AUTH_SECRET, ALERT_KEY],
];

const newSecret = (): string => randomBytes(32).toString("base64url");

export interface Staging {
  readonly id: string;
  readonly groups: readonly SecretGroup[];
}

/** Makes the new secrets, and stores them beside the ones in use. */
export async function stageSecrets(data: string, clusterName: string, { id, groups }: Staging): Promise<void> {
  const staged: StagedSecrets = { id, before: {}, meanwhile: {}, after: {} };
  const { before, meanwhile, after } = staged;
  const read = (path: string): string => readFileSync(join(data, path), "utf8");
  if (groups.includes("authority")) {
    const [authority, membership] = [await newAuthority(clusterName), await generateEvidenceKeyPair()];
    const privateKey = read(MEMBERSHIP_PRIVATE_KEY);
    before[AUTHORITY_CERTIFICATE] = read(AUTHORITY_CERTIFICATE);
    before[MEMBERSHIP_PRIVATE_KEY] = privateKey;
    after[RETIRED] = JSON.stringify([...readRetiredKeys(dataLayout(data).authority), { privateKey, until: null }]);
    after[AUTHORITY_KEY] = authority.privateKeyPem;
    after[AUTHORITY_CERTIFICATE] = authority.certificatePem;
    after[MEMBERSHIP_PRIVATE_KEY] = membership.privateKeyPem;
    after[`${MEMBERSHIP_PRIVATE_KEY}.pub`] = membership.publicKeyPem;
  }
  if (groups.includes("user-key")) {
    const versions = rotatedUserKeys(read(paths.userKey), newSecret());
    meanwhile[paths.userKey] = versions.meanwhile;
    after[paths.userKey] = versions.after;
  }
  if (groups.includes("access")) {
    before[paths.adminToken] = read(paths.adminToken).trim();
    after[paths.adminToken] = newSecret();
    // The earlier secrets still decrypt the second factors that were stored with them.
    after[AUTH_SECRET] = `${newSecret()}\n${read(AUTH_SECRET).trim()}`;
  }
  if (groups.includes("alert-key")) after[ALERT_KEY] = newSecret();
  writeSecretFiles(data, { [STAGED]: JSON.stringify(staged) });
}

/** Brings this host's files to a phase, from any earlier one. True if that changed a file. */
export function applyPhase(data: string, phase: RotationPhase, now = Date.now()): boolean {
  const folder = dataLayout(data).authority;
  const staged = readStaged(folder);
  if (phase === "prepare") return writeSecretFiles(data, staged?.meanwhile ?? {});
  if (phase !== "retire") return writeSecretFiles(data, staged?.after ?? {});
  recordRotatedKeys(data, staged?.after ?? {});
  const retired = readRetiredKeys(folder).map(({ privateKey, until }) => ({ privateKey, until: until ?? now }));
  return writeSecretFiles(data, { ...(retired.length > 0 && { [RETIRED]: JSON.stringify(retired) }), [STAGED]: null });
}

/** This host's files, for the first host. A file that is missing here is not removed there, except the staged one. */
export function rotatedFiles(data: string): SecretFiles {
  const files = ALL_PATHS.map((path) => [path, textOrNull(join(data, path))] as const);
  return Object.fromEntries(files.filter(([path, text]) => text !== null || path === STAGED));
}
