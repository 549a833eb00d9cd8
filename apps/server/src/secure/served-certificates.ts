/** The certificates that a bundle's running hosts present, for `vitrine status`. Their files may be newer or older. */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { connect } from "node:tls";
import { errorMessageOf, INTERNAL_SERVER_NAME } from "@vitrine/core";
import { subjectOf } from "@vitrine/security/certificates";
import { hostPort } from "../layout/layout.ts";
import { errorCodeOf } from "../outcome.ts";
import { type Bundle, portsOf } from "./bundle-plan.ts";
import { type Expiry, expiryOf, expiryText } from "./certificate-expiry.ts";
import { isValidFor } from "./node-certificates.ts";

const TIMEOUT_MS = 5_000;

interface ServedCertificate extends Pick<Expiry, "subject" | "expires" | "days_left"> {
  /** The first address that presented it. */
  readonly address: string;
  /** Of the bundle's additional names, those that it lacks, and the removed ones that it still has. */
  readonly missing_names: readonly string[];
  readonly removed_names: readonly string[];
}

export interface ServedCertificates {
  /** The first to expire comes first. */
  readonly certificates: readonly ServedCertificate[];
  /** The addresses that presented none, with the reason. */
  readonly certificate_errors: readonly string[];
}

export async function readServedCertificates(bundle: Bundle, host: string, nowMs: number): Promise<ServedCertificates> {
  const { kafka, http } = portsOf(bundle);
  const forClients = isIP(host) ? undefined : host;
  // A host may give clients the user's own certificate. Its HTTP ports present the bundle's to other nodes.
  const probes = [
    [bundle.port, forClients],
    [kafka, forClients],
    [http, forClients],
    [bundle.port, INTERNAL_SERVER_NAME],
    [http, INTERNAL_SERVER_NAME],
  ] as const;
  const results = await Promise.all(probes.map(([port, servername]) => presented(host, port, servername)));
  const [found, errors] = [new Map<string, ServedCertificate>(), new Set<string>()];
  for (const [at, result] of results.entries()) {
    const [port, servername] = probes[at]!;
    const address = hostPort(host, port);
    if (typeof result === "string") errors.add(`${address}: ${result}`);
    else if (!found.has(result.fingerprint256)) {
      // A load balancer is in front of the gateways only.
      const isBalanced = port === bundle.port && servername !== INTERNAL_SERVER_NAME;
      const has = (name: string) => isValidFor(result, name.replace(/^\[(.*)\]$/, "$1"));
      const removed = (bundle.removedAllowedHosts ?? []).filter((name) => name !== host);
      found.set(result.fingerprint256, {
        address,
        subject: subjectOf(result.raw),
        ...expiryOf(result, nowMs),
        missing_names: isBalanced ? bundle.allowedHosts.filter((name) => !has(name)) : [],
        removed_names: isBalanced ? removed.filter(has) : [],
      });
    }
  }
  const certificates = [...found.values()].toSorted((a, b) => Date.parse(a.expires) - Date.parse(b.expires));
  return { certificates, certificate_errors: [...errors] };
}

/** One line for a host: its next expiry, and what is wrong with its names. */
export function servedLine(host: string, { certificates, certificate_errors: errors }: ServedCertificates): string {
  const [next] = certificates;
  if (next === undefined) return `unknown: host ${host} is unreachable`;
  const missing = certificates.flatMap((one) => one.missing_names);
  const removed = certificates.flatMap((one) => one.removed_names);
  return [
    `${expiryText(next)}: host ${host}`,
    ...(missing.length > 0 ? [`its certificate lacks ${missing.join(", ")}`] : []),
    ...(removed.length > 0 ? [`its certificate still has ${removed.join(", ")}`] : []),
    ...(errors.length > 0 ? [`not checked: ${errors.join(", ")}`] : []),
  ].join("; ");
}

/** Resolves with the reason if there is none. It is not verified, because an expired one must be shown too. */
function presented(host: string, port: number, servername: string | undefined): Promise<X509Certificate | string> {
  return new Promise((resolve) => {
    // Nothing is sent over this connection.
    const socket = connect({ host, port, ...(servername && { servername }), rejectUnauthorized: false });
    const finish = (result: X509Certificate | string) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    const timer = setTimeout(() => finish("timeout"), TIMEOUT_MS);
    socket.on("error", (error) => finish(errorCodeOf(error) || errorMessageOf(error)));
    socket.once("secureConnect", () => finish(socket.getPeerX509Certificate() ?? "no certificate"));
  });
}
