/** The certificates of `vitrine attach --secure`, in the files and settings that `vitrine up --secure` uses. */
import { randomBytes } from "node:crypto";
import { errorMessageOf, HTTP_LISTENER, PEER_LISTENER } from "@vitrine/core";
import { removeFile } from "../../data-directory/atomic-file.ts";
import { reachable } from "../../layout/layout.ts";
import { errorCodeOf } from "../../outcome.ts";
import { hostNamesOf, watchOwnCertificate } from "../../secure/cluster-security.ts";
import { isValidFor, openAuthority, renewKeyStore } from "../../secure/node-certificates.ts";
import { loadOwnCertificate } from "../../secure/own-certificate.ts";
import { fileSettings, type Settings } from "../../secure/secure-settings.ts";
import { GATEWAY_NAME, makeSecurityDirectory, securityFiles, writePrivate } from "../../secure/security-files.ts";
import type { AttachOptions, AttachSecurity } from "../attach-options.ts";

export interface GatewayTls {
  /** For the gateway and the services. */
  readonly settings: Settings;
  /** The CA certificates that clients must trust. */
  readonly caFile: string;
  /** The host in the URLs that users are given, for which the certificate is valid. */
  readonly urlHost: string;
}

const RENEWAL_CHECK_MS = 86_400_000;

/** Throws a message for the user. */
export async function prepareGatewayTls(
  options: AttachOptions,
  secure: AttachSecurity,
  warn: (message: string) => void,
): Promise<GatewayTls> {
  try {
    return await prepare(options, secure, warn);
  } catch (error) {
    const message = errorMessageOf(error).replace(/\.$/, "");
    const hint = errorCodeOf(error) === "" ? "" : "; choose another --tls-dir";
    throw new Error(`${message}${hint}`, { cause: error });
  }
}

async function prepare(
  { host, httpAccess: { allowedHosts } }: AttachOptions,
  { directory, ownCertificate: ownPaths }: AttachSecurity,
  warn: (message: string) => void,
): Promise<GatewayTls> {
  const files = securityFiles(directory);
  const own = ownPaths && (await loadOwnCertificate(ownPaths, []));
  makeSecurityDirectory(files);
  // The services verify the gateway with this CA, even if users are shown another certificate.
  const authority = await openAuthority(files, `attach ${randomBytes(6).toString("hex")}`);
  const hosts = [...hostNamesOf([host]), ...allowedHosts];
  const renew = () => renewKeyStore(files, authority, GATEWAY_NAME, hosts);
  await renew();
  setInterval(
    () => void renew().catch((error) => warn(`Cannot renew the certificate: ${errorMessageOf(error)}`)),
    RENEWAL_CHECK_MS,
  ).unref();
  const install = (certificate: typeof own) => {
    if (certificate === null) removeFile(files.ownKeyStore);
    else writePrivate(files.ownKeyStore, certificate.keyStore);
    writePrivate(files.trust, authority.certificate + (certificate?.root ?? ""));
  };
  install(own);
  if (ownPaths !== null) watchOwnCertificate(ownPaths, () => loadOwnCertificate(ownPaths, []).then(install), warn);
  const { "vitrine.admin.file": _admin, ...stores } = fileSettings(files, GATEWAY_NAME, own ? [HTTP_LISTENER] : []);
  const local = reachable(host);
  return {
    settings: { "listener.security.protocol.map": `${PEER_LISTENER}:SSL,${HTTP_LISTENER}:SSL`, ...stores },
    caFile: files.trust,
    urlHost: (own && [local, ...hosts].find((name) => isValidFor(own.leaf, name))) ?? local,
  };
}
