/** Reads keys and certificates from PEM, PKCS #12 or a DER certificate. The content decides the format. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFileSync, type Stats, statSync } from "node:fs";
import { LegacyPkcs12Error, readPkcs12 } from "./pkcs12.ts";
import { TlsSettingError } from "./tls-settings.ts";

export interface Store {
  /** For messages: the setting or flag, and its file. */
  readonly origin: string;
  /** In PEM or PKCS #8 DER, and possibly encrypted. */
  readonly keys: readonly (string | Uint8Array)[];
  readonly certificates: readonly X509Certificate[];
}

interface Password {
  /** For messages: the setting or flag. */
  readonly name: string;
  readonly value: string | undefined;
}

const FILE_BYTES_MAX = 4 * 1024 * 1024;
const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----(\s*Proc-Type:.*\r?\nDEK-Info:.*\r?\n)?([^-]*)-----END \1-----/g;
/** The magic numbers of JKS and JCEKS. */
const JAVA_STORES = new Set(["feedfeed", "cececece"]);

/** `name` is the setting or flag. Like the other functions, it throws TlsSettingError. */
export function readStoreFile(name: string, path: string): Buffer {
  try {
    if (isStoreFile(statSync(path))) return readFileSync(path);
  } catch (error) {
    throw new TlsSettingError(`${name} ${path} cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
  throw new TlsSettingError(`${name} ${path} must be a regular file of at most ${FILE_BYTES_MAX} bytes`);
}

/** Reading a pipe or a device might never end. */
export function isStoreFile(stats: Stats): boolean {
  return stats.isFile() && stats.size <= FILE_BYTES_MAX;
}

/** `path` is undefined for the PEM text of a setting. */
export function parseStore(content: Buffer, name: string, path: string | undefined, password: Password): Store {
  const origin = path === undefined ? name : `${name} ${path}`;
  const convert = `keytool -importkeystore -srckeystore ${path} -destkeystore converted.p12 -deststoretype PKCS12`;
  if (JAVA_STORES.has(content.toString("hex", 0, 4)))
    throw new TlsSettingError(`${origin} is a JKS file, which only Java can read; convert it with: ${convert}`);
  const isPem = path === undefined || content.includes("-----BEGIN ");
  try {
    return { origin, ...(isPem ? readPem(content.toString("latin1")) : readBinary(content, password.value ?? "")) };
  } catch (error) {
    if (error instanceof LegacyPkcs12Error)
      throw new TlsSettingError(
        `${origin} uses obsolete encryption; convert it with: openssl pkcs12 -legacy -noenc -in ${path} -out ` +
          `converted.pem, or with Java 17 or later: ${convert}`,
      );
    throw new TlsSettingError(
      isPem
        ? `${origin} is incomplete or invalid PEM`
        : `${origin} is neither PEM nor PKCS #12, or ${password.name} is wrong or missing`,
    );
  }
}

export function privateKeyOf({ origin, keys: [key] }: Store, password: Password): KeyObject {
  if (key === undefined) throw new TlsSettingError(`${origin} has no private key`);
  try {
    const format = typeof key === "string" ? "pem" : "der";
    return createPrivateKey({ key: Buffer.from(key), format, type: "pkcs8", passphrase: password.value ?? "" });
  } catch {
    throw new TlsSettingError(
      `the private key in ${origin} cannot be read; if it is encrypted, check ${password.name}`,
    );
  }
}

export function certificatesOf({ origin, certificates }: Store): readonly X509Certificate[] {
  if (certificates.length === 0) throw new TlsSettingError(`${origin} has no certificates`);
  return certificates;
}

function readBinary(content: Buffer, password: string): Omit<Store, "origin"> {
  try {
    return { keys: [], certificates: [new X509Certificate(content)] };
  } catch {
    const { keys, certificates } = readPkcs12(content, password);
    return { keys, certificates: certificates.map((der) => new X509Certificate(der)) };
  }
}

/** As in Kafka, line breaks are optional, because a properties file joins the lines of a value. */
function readPem(text: string): Omit<Store, "origin"> {
  const blocks = [...text.matchAll(PEM_BLOCK)];
  if (blocks.length !== text.split("-----BEGIN ").length - 1) throw new SyntaxError("incomplete PEM block");
  const labelled = (suffix: string) =>
    blocks
      .filter(([, label]) => label!.endsWith(suffix))
      .map(([, label, headers = "", body]) => {
        const lines = body!.replaceAll(/\s/g, "").replaceAll(/.{1,64}/g, "$&\n");
        return `-----BEGIN ${label}-----${headers}\n${lines}-----END ${label}-----\n`;
      });
  return {
    keys: labelled("PRIVATE KEY"),
    certificates: labelled("CERTIFICATE").map((pem) => new X509Certificate(pem)),
  };
}
