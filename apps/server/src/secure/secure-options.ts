/** Validates the security options of `vitrine up`. No I/O. */
import { resolve } from "node:path";
import { type Outcome, failure } from "../outcome.ts";

/** The options as parsed by commander. False stands for the `--no-` form. */
export interface RawSecureOptions {
  readonly secure?: boolean;
  readonly insecure?: boolean;
  readonly tlsCert?: string | false;
  readonly tlsKey?: string;
  readonly tlsCa?: string;
  readonly tlsPasswordFile?: string;
  readonly adminPasswordFile?: string;
}

/** Absolute paths. */
export interface OwnCertificatePaths {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | null;
  readonly passwordFile?: string;
}

export interface SecureOptions {
  /** null: as in the data directory, or unsecured for a new cluster. */
  readonly secure: boolean | null;
  readonly ownCertificate: OwnCertificatePaths | "as-before" | "none";
  readonly adminPasswordFile: string | null;
}

/** `wasSecured`: the data directory is marked as secured. */
export function parseSecureOptions(raw: RawSecureOptions, wasSecured: boolean): Outcome<SecureOptions> {
  const { tlsCert, tlsKey, tlsCa, tlsPasswordFile, adminPasswordFile = null } = raw;
  const secure = raw.secure ?? (wasSecured || null);
  if (secure && raw.insecure) {
    return failure(
      raw.secure
        ? "--secure and --insecure cannot be combined; omit --insecure, which a secured cluster does not need."
        : "This data directory is secured; omit --insecure, or add --no-secure to turn security off.",
    );
  }
  if (!secure && (tlsCert || tlsKey || tlsCa || adminPasswordFile))
    return failure("--tls-cert, --tls-key, --tls-ca and --admin-password-file apply only with --secure; add it.");
  if (tlsCert) {
    const ownCertificate = {
      cert: resolve(tlsCert),
      key: resolve(tlsKey || tlsCert),
      ca: tlsCa ? resolve(tlsCa) : null,
      ...(tlsPasswordFile && { passwordFile: resolve(tlsPasswordFile) }),
    };
    return { ok: true, value: { secure, ownCertificate, adminPasswordFile } };
  }
  if (tlsKey || tlsCa || tlsPasswordFile)
    return failure("--tls-key, --tls-ca and --tls-password-file apply only with --tls-cert; add it.");
  return { ok: true, value: { secure, ownCertificate: tlsCert === false ? "none" : "as-before", adminPasswordFile } };
}
