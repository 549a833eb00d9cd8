/** Builds Node's TLS options from Kafka's key store and trust store settings, for listeners and clients. */
import type { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { certificatesOf, parseStore, privateKeyOf, readStoreFile, type Store } from "./store-content.ts";
import { protocolOptions, TlsSettingError, type TlsSettings } from "./tls-settings.ts";

/** The content of the files that `ssl.keystore.location` and `ssl.truststore.location` name. */
export interface StoreFiles {
  readonly keystore: Buffer | null;
  readonly truststore: Buffer | null;
}

export interface LoadedTls {
  /** `key`, `cert` and `ca` are unencrypted PEM strings. `ca` is absent without a trust store. */
  readonly options: SecureContextOptions;
  readonly certificate: X509Certificate;
  /** When the certificate expires, or an issuer in either store if that is earlier. */
  readonly chainExpiresMs: number;
  /** The certificates of both stores. */
  readonly known: readonly X509Certificate[];
}

type Kind = keyof StoreFiles;

/** Like the other functions, it throws TlsSettingError. */
export function loadTls(settings: TlsSettings, files: StoreFiles): LoadedTls {
  const own = storeOf("keystore", settings, files.keystore);
  if (own === null) throw new TlsSettingError("no key store is configured; set ssl.keystore.location");
  const { certificate, options: identity } = identityOf(own, settings);
  const trusted = storeOf("truststore", settings, files.truststore);
  const options = {
    ...protocolOptions(settings),
    ...identity,
    ...(trusted && { ca: certificatesOf(trusted).join("") }),
  };
  const problem = problemWith(options);
  if (problem !== null) throw new TlsSettingError(`${own.origin} cannot be used: ${problem}`);
  const known = [...own.certificates, ...(trusted ? certificatesOf(trusted) : [])];
  return { options, certificate, known, chainExpiresMs: chainExpiryMs(certificate, known) };
}

/** A store may also hold unrelated CAs, and the predecessor of a renewed one. */
function chainExpiryMs(certificate: X509Certificate, known: readonly X509Certificate[]): number {
  const others = known.filter((other) => other !== certificate);
  const [issuer] = others
    .filter((other) => certificate.checkIssued(other))
    .toSorted((a, b) => b.validToDate.getTime() - a.validToDate.getTime());
  const isLast = issuer === undefined || certificate.subject === certificate.issuer;
  return Math.min(certificate.validToDate.getTime(), isLast ? Infinity : chainExpiryMs(issuer, others));
}

export function readFiles(settings: TlsSettings): StoreFiles {
  return { keystore: fileOf("keystore", settings), truststore: fileOf("truststore", settings) };
}

/** Reads `ssl.truststore.*` as PEM, for a client; null without a trust store. */
export function trustedCertificates(settings: TlsSettings): string | null {
  const trusted = storeOf("truststore", settings, clientFileOf("truststore", settings));
  return trusted && certificatesOf(trusted).join("");
}

/** Reads `ssl.keystore.*`, for a client; empty without a key store. */
export function clientIdentity(settings: TlsSettings): SecureContextOptions {
  const file = clientFileOf("keystore", settings);
  // With `pfx`, Node also trusts the file's CAs, which clients without a trust store rely on.
  const pkcs12 = file && { pfx: file, passphrase: keyPassword(settings) ?? "" };
  if (pkcs12 !== null && problemWith(pkcs12) === null) return pkcs12;
  const own = storeOf("keystore", settings, file);
  return own === null ? {} : identityOf(own, settings).options;
}

function identityOf(own: Store, settings: TlsSettings): Pick<LoadedTls, "certificate" | "options"> {
  const key = privateKeyOf(own, { name: "ssl.key.password", value: keyPassword(settings) });
  const certificate = own.certificates.find((candidate) => candidate.checkPrivateKey(key));
  if (certificate === undefined) throw new TlsSettingError(`${own.origin} has no certificate for its private key`);
  const cert = [certificate, ...own.certificates.filter((other) => other !== certificate)].join("");
  return { certificate, options: { key: key.export({ type: "pkcs8", format: "pem" }), cert } };
}

const keyPassword = (settings: TlsSettings) => settings("ssl.key.password") || settings("ssl.keystore.password");
const inlineSettings = (kind: Kind) =>
  kind === "keystore" ? ["ssl.keystore.key", "ssl.keystore.certificate.chain"] : ["ssl.truststore.certificates"];

function fileOf(kind: Kind, settings: TlsSettings): Buffer | null {
  const path = settings(`ssl.${kind}.location`);
  return path ? readStoreFile(`ssl.${kind}.location`, path) : null;
}

/** A client's inline PEM overrides a file, which it may have inherited from a worker's settings. */
function clientFileOf(kind: Kind, settings: TlsSettings): Buffer | null {
  return inlineSettings(kind).some((name) => settings(name)) ? null : fileOf(kind, settings);
}

function storeOf(kind: Kind, settings: TlsSettings, file: Buffer | null): Store | null {
  const [location, inline] = [`ssl.${kind}.location`, inlineSettings(kind)];
  const text = inline.flatMap((name) => settings(name) || []).join("\n");
  const password = { name: `ssl.${kind}.password`, value: settings(`ssl.${kind}.password`) };
  if (text === "") return file && parseStore(file, location, settings(location), password);
  if (file !== null) throw new TlsSettingError(`set either ${location} or ${inline.join(" and ")}, not both`);
  return parseStore(Buffer.from(text), inline.join(" with "), undefined, password);
}

function problemWith(options: SecureContextOptions): string | null {
  try {
    createSecureContext(options);
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : "unknown";
  }
}
