/** When the certificates in a cluster's `security` directory expire, for `vitrine status`. */
import type { X509Certificate } from "node:crypto";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { certificatesOf, parseStore, readStoreFile, subjectOf } from "@vitrine/security/certificates";
import { errorMessageOf } from "@vitrine/core";
import { GATEWAY_NAME, securityFiles } from "./security-files.ts";

export interface Expiry {
  readonly file: string;
  readonly subject: string;
  /** ISO 8601. */
  readonly expires: string;
  /** Negative once it has expired. */
  readonly days_left: number;
  readonly auto_renewed: boolean;
}

interface ExpiryReport {
  /** The first to expire comes first. */
  readonly certificates: readonly Expiry[];
  readonly certificate_errors: readonly string[];
}

const DAY_MS = 86_400_000;

export function expiryOf({ validToDate }: X509Certificate, nowMs: number): Pick<Expiry, "expires" | "days_left"> {
  return { expires: validToDate.toISOString(), days_left: Math.floor((validToDate.getTime() - nowMs) / DAY_MS) };
}

export function expiryText({ expires, days_left: days }: Pick<Expiry, "expires" | "days_left">): string {
  return `${expires.slice(0, 10)} (${days < 0 ? "EXPIRED" : `in ${days} ${days === 1 ? "day" : "days"}`})`;
}

export function readExpiry(dataDir: string, nowMs: number): ExpiryReport {
  const { directory, trust, ownKeyStore, keyStoreOf } = securityFiles(dataDir);
  const errors: string[] = [];
  const attempt = <Item>(read: () => Item[]) => {
    try {
      return read();
    } catch (error) {
      errors.push(errorMessageOf(error));
      return [];
    }
  };
  const isOfNode = (file: string) => file === keyStoreOf(GATEWAY_NAME) || /^node-\d+\.pem$/.test(basename(file));
  const expiryIn = (file: string): Expiry[] => {
    const store = parseStore(readStoreFile("file", file), "file", file, { name: "its password", value: undefined });
    return certificatesOf(store).map((certificate) => ({
      file,
      subject: subjectOf(certificate.raw),
      ...expiryOf(certificate, nowMs),
      auto_renewed: isOfNode(file),
    }));
  };
  const certificates = attempt(() => readdirSync(directory))
    .map((name) => join(directory, name))
    .filter((file) => file === trust || file === ownKeyStore || isOfNode(file))
    .flatMap((file) => attempt(() => expiryIn(file)))
    .toSorted((a, b) => Date.parse(a.expires) - Date.parse(b.expires));
  return { certificates, certificate_errors: errors };
}

/** The next certificate that the user must renew, and the next that Vitrine renews. */
export function expiryLines({ certificates, certificate_errors: errors }: ExpiryReport): string[] {
  const next = [false, true].flatMap((isAuto) => certificates.find((one) => one.auto_renewed === isAuto) ?? []);
  const lines = next.map(
    (one) =>
      `${expiryText(one)}: ${one.subject || basename(one.file)}${one.auto_renewed ? ", renewed automatically" : ""}`,
  );
  return [...lines, ...errors.map((error) => `unknown: ${error}`)];
}
