/** Validates the options of `vitrine attach` and applies their defaults. */
import { resolve } from "node:path";
import { isLoopback } from "@vitrine/core";
import {
  type AttachedSpec,
  parseAttached,
  type RawAttachedOptions,
  readProperties,
  readSignIn,
} from "./attached-specs.ts";
import { type Outcome, failure } from "../outcome.ts";
import { parsePort } from "../layout/ports.ts";
import { type OwnCertificatePaths, parseSecureOptions, type RawSecureOptions } from "../secure/secure-options.ts";
import { parseServerOptions, type RawServerOptions, type ServerOptions } from "../server-options.ts";

export interface RawAttachOptions extends RawServerOptions, RawAttachedOptions, RawSecureOptions {
  readonly port: string;
  readonly host: string;
  readonly readyFile?: string;
  readonly tlsDir?: string;
  readonly json?: boolean;
}

export interface AttachOptions extends ServerOptions {
  /** At least one. The first is served at the root path. */
  readonly clusters: readonly AttachedSpec[];
  readonly readyFile: string | null;
  /** null without `--secure`. */
  readonly secure: AttachSecurity | null;
}

export interface AttachSecurity {
  /** Holds the CA and the certificates. */
  readonly directory: string;
  readonly ownCertificate: OwnCertificatePaths | null;
}

const TLS_DIRECTORY = ".vitrine-attach";

export function parseAttachOptions(clusters: readonly string[], raw: RawAttachOptions): Outcome<AttachOptions> {
  const secure = parseSecurity(raw);
  if (!secure.ok) return secure;
  const specs = parseAttached(clusters, raw, new Map(), secure.value === null ? readProperties : readSignIn);
  if (!specs.ok) return specs;
  const port = parsePort(raw.port, 0);
  if (!port.ok) return port;
  if (!isLoopback(raw.host) && raw.insecure !== true && secure.value === null)
    return failure(
      `--host ${raw.host} would expose the gateway to other machines without TLS or authentication; ` +
        "add --secure, or add --insecure to allow it.",
    );
  if (raw.readOnly === true && raw.connectConfig !== undefined)
    return failure("--connect-config cannot be combined with --read-only: Kafka Connect writes to the cluster.");
  const server = parseServerOptions(raw, raw.host, port.value);
  if (!server.ok) return server;
  const value = { ...server.value, clusters: specs.value, readyFile: raw.readyFile ?? null, secure: secure.value };
  return { ok: true, value };
}

function parseSecurity(raw: RawAttachOptions): Outcome<AttachSecurity | null> {
  if (raw.secure !== true) {
    const isGiven = [raw.tlsDir, raw.tlsCert, raw.tlsKey, raw.tlsCa, raw.tlsPasswordFile].some(
      (value) => value !== undefined,
    );
    return isGiven
      ? failure("--tls-dir, --tls-cert, --tls-key, --tls-ca and --tls-password-file apply only with --secure; add it.")
      : { ok: true, value: null };
  }
  const parsed = parseSecureOptions(raw, false);
  if (!parsed.ok) return parsed;
  const { ownCertificate } = parsed.value;
  const directory = resolve(raw.tlsDir ?? TLS_DIRECTORY);
  return { ok: true, value: { directory, ownCertificate: typeof ownCertificate === "string" ? null : ownCertificate } };
}
