/** A self-signed certificate with an exact expiry time. Of OpenSSL's commands, only `ca` can set one. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";

const CONFIGURATION =
  "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=any\n[any]\ncommonName=supplied\n";

const openSslTime = (at: number) => `${new Date(at).toISOString().slice(0, 19).replace(/\D/g, "")}Z`;

export const writeKey = (folder: string) =>
  execFileSync("openssl", ["ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", "key.pem"], { cwd: folder });

/**
 * Writes `cert.pem` and `key.pem`.
 * @param endsAt milliseconds since 1970
 */
export function writeCertificate(folder: string, endsAt: number) {
  const run = (words: string) => execFileSync("openssl", words.split(" "), { cwd: folder, stdio: "pipe" });
  writeFileSync(`${folder}/ca.cnf`, CONFIGURATION);
  writeFileSync(`${folder}/index`, "");
  writeKey(folder);
  run("req -new -key key.pem -subj /CN=localhost -out request.pem");
  const dates = `-startdate ${openSslTime(Date.now() - 86_400_000)} -enddate ${openSslTime(endsAt)}`;
  run(`ca -batch -notext -config ca.cnf -selfsign -keyfile key.pem -in request.pem -out cert.pem ${dates}`);
}
