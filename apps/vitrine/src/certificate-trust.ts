/** Makes a Playwright worker and its Chromium trust a secured test cluster, and no other server. */
import { createHash, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import tls from "node:tls";

/** Chromium accepts a certificate if the SHA-256 hash of its public key is in this comma-separated list. */
const TRUSTED_KEYS = "--ignore-certificate-errors-spki-list=";

export const hasTrustedKeys = (args: readonly string[]): boolean => args.some((arg) => arg.startsWith(TRUSTED_KEYS));

/** Adds the cluster's keys to Chromium's arguments. Chromium reads only the last list, so that one is extended. */
export function withTrustedKeys(args: readonly string[], caFile: string): string[] {
  const earlier = args.findLast((arg) => arg.startsWith(TRUSTED_KEYS));
  return [...args, (earlier === undefined ? TRUSTED_KEYS : `${earlier},`) + serverKeyHashes(dirname(caFile)).join()];
}

/** Chromium compares only the certificates that a server sends, so the CA's key would not do. */
function serverKeyHashes(securityDir: string): string[] {
  return readdirSync(securityDir)
    .filter((name) => /^(gateway|node-\d+)\.pem$/.test(name))
    .map((name) => new X509Certificate(readFileSync(join(securityDir, name))).publicKey)
    .map((key) =>
      createHash("sha256")
        .update(key.export({ type: "spki", format: "der" }))
        .digest("base64"),
    );
}

/** For `fetch`, Playwright's `request` and a backend in the worker. */
export function trustInThisProcess(ca: string): void {
  tls.setDefaultCACertificates([...tls.getCACertificates(), ca]);
}
