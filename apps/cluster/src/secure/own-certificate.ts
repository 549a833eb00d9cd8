/** Validates the certificate of `--tls-cert`, `--tls-key` and `--tls-ca`. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext, getCACertificates } from "node:tls";
import { errorMessageOf } from "@vitrine/core";
import { errorCodeOf } from "../outcome.ts";
import { isValidFor } from "./node-certificates.ts";
import type { OwnCertificatePaths } from "./secure-options.ts";

export interface OwnCertificate {
  /** The key and the chain. */
  readonly keyStore: string;
  /** The root certificate with which clients verify it. */
  readonly root: string;
  readonly leaf: X509Certificate;
}

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

/** `hosts`: the names that brokers advertise. Throws a message for the user. */
export function loadOwnCertificate(paths: OwnCertificatePaths, hosts: readonly string[]): OwnCertificate {
  const given = readCertificates("--tls-cert", paths.cert);
  const leaf = given[0]!;
  const key = readKey(paths.key);
  const subject = `The certificate ${paths.cert}`;
  if (!leaf.checkPrivateKey(key))
    throw new Error(`${subject} does not match the key ${paths.key}; the server's certificate must come first.`);
  // Node's types promise an array, but a certificate without the extension has none.
  if ((leaf.keyUsage as string[] | undefined)?.includes(SERVER_AUTH) === false)
    throw new Error(`${subject} is not for servers; use one with the extended key usage serverAuth.`);
  const missing = hosts.find((host) => !isValidFor(leaf, host));
  if (missing !== undefined)
    throw new Error(
      `${subject} is not valid for ${missing}, which brokers advertise to clients. Its names are: ` +
        `${leaf.subjectAltName ?? "none"}. Set --advertised-host to one of them, or use another certificate.`,
    );
  const chain = chainOf(leaf, [...given, ...(paths.ca === null ? [] : readCertificates("--tls-ca", paths.ca))]);
  if (chain === null)
    throw new Error(
      `${subject} cannot be verified with ${paths.ca ?? "this machine's public CAs"}. Append any intermediate ` +
        "certificates to it, and pass its root certificate with --tls-ca.",
    );
  for (const { validFromDate: from, validToDate: to, subject: name } of chain) {
    if (from.getTime() <= Date.now() && Date.now() < to.getTime()) continue;
    throw new Error(
      `${subject} cannot be used: ${name?.replaceAll("\n", ", ")} is valid only from ${from.toISOString()} to ` +
        `${to.toISOString()}. Renew it.`,
    );
  }
  const sent = chain.slice(0, Math.max(1, chain.length - 1));
  const keyStore = key.export({ type: "pkcs8", format: "pem" }).toString() + sent.join("");
  try {
    createSecureContext({ key: keyStore, cert: keyStore });
  } catch (error) {
    throw new Error(`${subject} cannot be used for TLS: ${errorMessageOf(error)}.`, { cause: error });
  }
  return { keyStore, root: chain.at(-1)!.toString(), leaf };
}

const isIssuer = (issuer: X509Certificate, of: X509Certificate) =>
  of.issuer === issuer.subject && of.verify(issuer.publicKey);

/** From the leaf to a self-signed certificate; null if there is no such chain. */
function chainOf(leaf: X509Certificate, given: readonly X509Certificate[]): X509Certificate[] | null {
  const chain = [leaf];
  for (let last = leaf; !isIssuer(last, last); last = chain.at(-1)!) {
    const isNext = (one: X509Certificate) => one.ca && !chain.includes(one) && isIssuer(one, last);
    const next = given.find(isNext) ?? publicRoots().find(isNext);
    if (next === undefined) return null;
    chain.push(next);
  }
  return chain;
}

let roots: readonly X509Certificate[] | undefined;
const publicRoots = () => (roots ??= getCACertificates().map((pem) => new X509Certificate(pem)));

function readCertificates(flag: string, path: string): X509Certificate[] {
  const blocks = readText(flag, path).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  try {
    return (blocks ?? [""]).map((block) => new X509Certificate(block));
  } catch (error) {
    throw new Error(`${flag} ${path} is not a PEM file of certificates.`, { cause: error });
  }
}

function readKey(path: string): KeyObject {
  const text = readText("--tls-key", path);
  if (text.includes("ENCRYPTED"))
    throw new Error(`--tls-key ${path} is encrypted; decrypt it with: openssl pkey -in ${path} -out NEW-FILE`);
  try {
    return createPrivateKey(text);
  } catch (error) {
    throw new Error(`--tls-key ${path} is not a PEM file with a private key.`, { cause: error });
  }
}

function readText(flag: string, path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw new Error(
      `Cannot read ${flag} ${path} (${errorCodeOf(error)}); pass another file, or use the cluster's own ` +
        "certificates with --no-tls-cert.",
      { cause: error },
    );
  }
}
