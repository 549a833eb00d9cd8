/** Creates the cluster CA once, and issues node certificates when they are missing, lack a name or expire soon. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { isIP, isIPv6 } from "node:net";
import { domainToASCII } from "node:url";
import type { KeyAndCertificate } from "@vitrine/security/certificates/issue";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import { describeOutdated, outdatedOf } from "@vitrine/security/certificates";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { type SecurityFiles, writePrivate } from "./security-files.ts";

const RENEW_BEFORE_MS = 90 * 86_400_000;
const LOCAL_NAMES = [INTERNAL_SERVER_NAME, "localhost", "127.0.0.1", "::1"];

/** Throws if the CA's files are damaged: replacing the CA silently would break every client. */
export async function openAuthority(files: SecurityFiles, clusterId: string): Promise<KeyAndCertificate> {
  const [certificate, key] = [readIfExists(files.authority), readIfExists(files.authorityKey)];
  if (certificate === null) {
    const { createAuthority } = await import("@vitrine/security/certificates/issue");
    const created = await createAuthority(`Vitrine CA ${clusterId}`.slice(0, 64));
    // The certificate comes last, so that an interrupted start leaves no CA without a key.
    writePrivate(files.authorityKey, created.key);
    writePrivate(files.authority, created.certificate);
    return created;
  }
  const parsed = key === null ? null : parsePair(certificate, key);
  if (key !== null && parsed !== null && parsed.validToDate.getTime() > Date.now()) return { certificate, key };
  throw new Error(
    `The cluster CA ${files.authority} ${parsed === null ? "is damaged or has no matching key" : "has expired"}. ` +
      "Restore it from a backup, or delete that file to create a new CA, which clients must then trust.",
  );
}

/** Throws unless a start could use the CA or create one, and writes nothing. A start renews the other certificates. */
export async function checkAuthority(files: SecurityFiles, clusterId: string): Promise<void> {
  if (readIfExists(files.authority) === null) return;
  const outdated = outdatedOf(new X509Certificate((await openAuthority(files, clusterId)).certificate), []);
  if (outdated === null) return;
  throw new Error(
    `Cannot use ${files.authority}: ${describeOutdated(outdated)}. If the clock is wrong, correct it. Otherwise ` +
      "delete that file to create a new CA, which clients must then trust.",
  );
}

/** One file with the key and the certificate, as `ssl.keystore.type=PEM` takes it. */
export async function issueKeyStore(
  authority: KeyAndCertificate,
  commonName: string,
  hosts: readonly string[],
  isBackdated?: boolean,
): Promise<string> {
  const { issueCertificate } = await import("@vitrine/security/certificates/issue");
  const { key, certificate } = await issueCertificate(authority, { commonName, hosts: namesFor(hosts), isBackdated });
  return key + certificate;
}

export async function renewKeyStore(
  files: SecurityFiles,
  authority: KeyAndCertificate,
  commonName: string,
  hosts: readonly string[],
): Promise<void> {
  const path = files.keyStoreOf(commonName);
  const text = readIfExists(path) ?? "";
  const current = parsePair(text, text);
  const isUsable =
    current !== null &&
    current.subject === `CN=${commonName}` &&
    current.verify(new X509Certificate(authority.certificate).publicKey) &&
    current.validFromDate.getTime() <= Date.now() &&
    current.validToDate.getTime() > Date.now() + RENEW_BEFORE_MS &&
    namesFor(hosts).every((host) => isValidFor(current, host));
  if (!isUsable) writePrivate(path, await issueKeyStore(authority, commonName, hosts));
}

export function isValidFor(certificate: X509Certificate, host: string): boolean {
  return (isIP(host) ? certificate.checkIP(host) : certificate.checkHost(host, { subject: "never" })) !== undefined;
}

function namesFor(hosts: readonly string[]): string[] {
  const bare = hosts.map((host) => host.replace(/^\[(.*)\]$/, "$1").replace(/%.*/, ""));
  // The X.509 library misreads an IPv6 address that ends in dotted form, which this writes in hexadecimal.
  const names = bare.map((host) => (isIPv6(host) ? domainToASCII(`[${host}]`).slice(1, -1) : domainToASCII(host)));
  return [...new Set([...LOCAL_NAMES, ...names])].filter((name) => !["", "0.0.0.0", "::"].includes(name));
}

function parsePair(certificate: string, key: string): X509Certificate | null {
  try {
    const parsed = new X509Certificate(certificate);
    return parsed.checkPrivateKey(createPrivateKey(key)) ? parsed : null;
  } catch {
    return null;
  }
}
