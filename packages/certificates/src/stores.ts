/** Builds Node's TLS options from a key store and a trust store. The content decides a store's format. No I/O. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { LegacyPkcs12Error, readPkcs12, type StoreContent } from "./pkcs12.ts";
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
}

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \1-----/g;
/** The magic numbers of JKS and JCEKS. */
const JAVA_STORES = new Set(["feedfeed", "cececece"]);

/** Throws TlsSettingError. */
export function loadTls(settings: TlsSettings, files: StoreFiles): LoadedTls {
  const own = readStore("keystore", settings, files, ["ssl.keystore.key", "ssl.keystore.certificate.chain"]);
  if (own === null) throw new TlsSettingError("no key store is configured; set ssl.keystore.location");
  const [encodedKey] = own.keys;
  if (encodedKey === undefined) throw new TlsSettingError(`${own.origin} has no private key`);
  const key = readKey(encodedKey, settings("ssl.key.password") ?? settings("ssl.keystore.password"), own.origin);
  const certificate = own.certificates.find((candidate) => candidate.checkPrivateKey(key));
  if (certificate === undefined) throw new TlsSettingError(`${own.origin} has no certificate for its private key`);
  const ca = loadTrustStore(settings, files);
  const options: SecureContextOptions = {
    ...protocolOptions(settings),
    key: key.export({ type: "pkcs8", format: "pem" }),
    cert: pemOf([certificate, ...own.certificates.filter((other) => other !== certificate)]),
    ...(ca !== null && { ca }),
  };
  try {
    createSecureContext(options);
  } catch (error) {
    throw new TlsSettingError(`${own.origin} cannot be used: ${error instanceof Error ? error.message : "unknown"}`);
  }
  return { options, certificate };
}

/** PEM; null without a trust store. Throws TlsSettingError. */
export function loadTrustStore(settings: TlsSettings, files: StoreFiles): string | null {
  const trusted = readStore("truststore", settings, files, ["ssl.truststore.certificates"]);
  if (trusted?.certificates.length === 0) throw new TlsSettingError(`${trusted.origin} has no certificates`);
  return trusted && pemOf(trusted.certificates);
}

interface Store {
  /** For messages. */
  readonly origin: string;
  readonly keys: StoreContent["keys"];
  readonly certificates: readonly X509Certificate[];
}

function readStore(kind: keyof StoreFiles, settings: TlsSettings, files: StoreFiles, inline: string[]): Store | null {
  const file = files[kind];
  const texts = inline.flatMap((name) => settings(name) || []);
  if (file === null && texts.length === 0) return null;
  if (file !== null && texts.length > 0)
    throw new TlsSettingError(`set either ssl.${kind}.location or ${inline.join(" and ")}, not both`);
  const path = settings(`ssl.${kind}.location`);
  const origin = file === null ? inline.join(" with ") : `ssl.${kind}.location ${path}`;
  const convert = `keytool -importkeystore -srckeystore ${path} -destkeystore ${kind}.p12 -deststoretype PKCS12`;
  if (file !== null && JAVA_STORES.has(file.toString("hex", 0, 4)))
    throw new TlsSettingError(`${origin} is a JKS file, which only Java can read; convert it with: ${convert}`);
  const isPem = file === null || file.includes("-----BEGIN ");
  try {
    const { keys, certificates } = isPem
      ? readPem(file?.toString("latin1") ?? texts.join("\n"))
      : readPkcs12(file, settings(`ssl.${kind}.password`) ?? "");
    return { origin, keys, certificates: certificates.map((der) => new X509Certificate(der)) };
  } catch (error) {
    if (error instanceof LegacyPkcs12Error)
      throw new TlsSettingError(`${origin} uses obsolete encryption; convert it with Java 17 or later: ${convert}`);
    throw new TlsSettingError(
      isPem
        ? `${origin} is incomplete or invalid PEM; an encrypted key must be PKCS #8 (openssl pkcs8 -topk8)`
        : `${origin} is neither PEM nor PKCS #12, or ssl.${kind}.password is wrong`,
    );
  }
}

/** As in Kafka, line breaks are optional, because a properties file joins the lines of a value. */
function readPem(text: string): StoreContent {
  const blocks = [...text.matchAll(PEM_BLOCK)];
  if (blocks.length !== text.split("-----BEGIN ").length - 1) throw new SyntaxError("incomplete PEM block");
  const decode = (label: string) =>
    blocks.filter((block) => block[1]!.endsWith(label)).map((block) => Buffer.from(block[2]!, "base64"));
  return { keys: decode("PRIVATE KEY"), certificates: decode("CERTIFICATE") };
}

function readKey(der: Uint8Array, passphrase: string | undefined, origin: string): KeyObject {
  for (const type of ["pkcs8", "pkcs1", "sec1"] as const) {
    try {
      return createPrivateKey({ key: Buffer.from(der), format: "der", type, passphrase: passphrase ?? "" });
    } catch {
      // The next format may fit.
    }
  }
  throw new TlsSettingError(`the private key in ${origin} cannot be read; if it is encrypted, check ssl.key.password`);
}

function pemOf(certificates: readonly X509Certificate[]): string {
  return certificates.map((certificate) => certificate.toString()).join("");
}
