/** Validates the certificate of `--tls-cert`, `--tls-key` and `--tls-ca`. */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { getCACertificates } from "node:tls";
import {
  certificatesOf,
  parseStore,
  privateKeyOf,
  readStoreFile,
  verifyServerChain,
} from "@vitrine/security/certificates";
import { errorMessageOf } from "@vitrine/core";
import { isValidFor } from "./node-certificates.ts";
import type { OwnCertificatePaths } from "./secure-options.ts";

export interface OwnCertificate {
  /** The key and the chain. */
  readonly keyStore: string;
  /** The root certificates with which clients verify it; a cross-signed chain can have several. */
  readonly root: string;
  readonly leaf: X509Certificate;
}

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

/** `hosts`: the names that brokers advertise. Throws a message for the user. */
export async function loadOwnCertificate(
  paths: OwnCertificatePaths,
  hosts: readonly string[],
): Promise<OwnCertificate> {
  const { given, key, authorities } = readFiles(paths);
  const subject = `The certificate ${paths.cert}`;
  const leaf = given.find((one) => one.checkPrivateKey(key));
  if (leaf === undefined)
    throw new Error(`${subject} does not match the key ${paths.key}; pass its key with --tls-key.`);
  // Node's types promise an array, but a certificate without the extension has none.
  if ((leaf.keyUsage as string[] | undefined)?.includes(SERVER_AUTH) === false)
    throw new Error(`${subject} is not for servers; use one with the extended key usage serverAuth.`);
  const missing = hosts.find((host) => !isValidFor(leaf, host));
  if (missing !== undefined)
    throw new Error(
      `${subject} is not valid for ${missing}, which brokers advertise to clients. Its names are: ` +
        `${leaf.subjectAltName ?? "none"}. Set --advertised-host to one of them, or use another certificate.`,
    );
  const known = [...given, ...authorities];
  let chain = await verifyServerChain(key, leaf, known);
  // Parsing the public CAs takes longer than a handshake.
  if (!chain.ok)
    chain = await verifyServerChain(key, leaf, [
      ...known,
      ...getCACertificates().map((pem) => new X509Certificate(pem)),
    ]);
  if (chain.ok) return { keyStore: chain.keyStore, root: chain.roots, leaf };
  if (chain.outdated === undefined)
    throw new Error(
      `${subject} cannot be verified with ${paths.ca ?? "this machine's public CAs"}: ${chain.reason}. Append any ` +
        "intermediate certificates to it, and pass its root certificate with --tls-ca.",
    );
  const { validFromDate: from, validToDate: to, subject: name } = chain.outdated;
  throw new Error(
    `${subject} cannot be used: ${name?.replaceAll("\n", ", ")} is valid only from ${from.toISOString()} to ` +
      `${to.toISOString()}. Renew it.`,
  );
}

function readFiles({ cert, key, ca, passwordFile }: OwnCertificatePaths) {
  try {
    const name = "--tls-password-file";
    const password = { name, value: passwordFile && contentOf(name, passwordFile).toString().split(/\r?\n/)[0] };
    const read = (flag: string, path: string) => parseStore(contentOf(flag, path), flag, path, password);
    const own = read("--tls-cert", cert);
    if (key === cert && own.keys.length === 0) throw new Error(`${own.origin} has no private key; add --tls-key`);
    return {
      given: certificatesOf(own),
      key: privateKeyOf(key === cert ? own : read("--tls-key", key), password),
      authorities: ca === null ? [] : certificatesOf(read("--tls-ca", ca)),
    };
  } catch (error) {
    const alternative = "To use generated certificates instead, omit --tls-cert; for `vitrine up`, pass --no-tls-cert.";
    throw new Error(`${errorMessageOf(error)}. ${alternative}`, { cause: error });
  }
}

/** Unlike a setting, a flag may name a pipe, as in `--tls-key <(decrypt key)`. */
function contentOf(flag: string, path: string): Buffer {
  return existsSync(path) && statSync(path).isFIFO() ? readFileSync(path) : readStoreFile(flag, path);
}
