/** Checks a host's certificate files as its node and its gateway would use them, at this machine's clock. */
import { createPrivateKey } from "node:crypto";
import { errorMessageOf, HTTP_LISTENER, PEER_LISTENER } from "@vitrine/core";
import { describeOutdated, loadTls, outdatedOf, readFiles, verifyServerChain } from "@vitrine/security/certificates";
import type { GatewayLaunch } from "../gateway/gateway-plan.ts";
import { INSTALLATION } from "../installation.ts";
import type { NodeConfig } from "../node/config.ts";
import { checkNodeCertificate } from "../node/security/node-security.ts";
import { configuredName, listenerSettings, type Properties, protocolOf, usesTls } from "../node/security/protocols.ts";
import { securityFiles } from "../secure/security-files.ts";

interface CertificateProblem {
  /** With the remedy. */
  readonly message: string;
  /** A process starts with such a certificate for its peers, but cannot join. Unreadable stores fail its start. */
  readonly preventsJoining: boolean;
}

/** The first problem, beginning with the peer listeners; null if the files work. */
export async function certificateProblemOf(
  { config, gateway }: { readonly config: NodeConfig; readonly gateway: GatewayLaunch },
  dataDir: string,
): Promise<CertificateProblem | null> {
  const ofGateway = new Map(Object.entries(gateway.start.security ?? {}));
  const others = [...config.listen.clients.map(({ name }) => name), ...(config.listen.http ? [HTTP_LISTENER] : [])];
  const listeners: (readonly [Properties, string])[] = [
    [config.properties, PEER_LISTENER],
    [ofGateway, PEER_LISTENER],
    ...others.map((name) => [config.properties, name] as const),
    [ofGateway, HTTP_LISTENER],
  ];
  for (const [properties, name] of listeners) {
    const problem = await problemOf(properties, name, securityFiles(dataDir).directory);
    if (problem !== null) return problem;
  }
  return null;
}

async function problemOf(properties: Properties, name: string, directory: string): Promise<CertificateProblem | null> {
  const settings = listenerSettings(properties, configuredName(properties, name));
  const file = settings("ssl.keystore.location");
  const isPeer = name === PEER_LISTENER;
  const subject = `The host cannot use ${file ?? `the key store of listener ${name}`}`;
  const renew = /[\\/]security[\\/](?:node-\d+|gateway)\.pem$/.test(file ?? "")
    ? `run \`${INSTALLATION.command} bundle --out BUNDLE\` where the bundle is, and copy this host's security ` +
      `directory from it to ${directory}`
    : "replace the certificate";
  const unusable = (reason: string) => `${subject}: ${reason}. To fix it, ${renew}.`;
  try {
    if (!usesTls(protocolOf(properties, name))) return null;
    const loaded = loadTls(settings, readFiles(settings));
    const { certificate, known, options } = loaded;
    if (isPeer) checkNodeCertificate(properties.get("node.id"))(loaded);
    const outdated = outdatedOf(certificate, known);
    if (outdated !== null) {
      const message = `${subject}: ${describeOutdated(outdated)}. If the clock is wrong, correct it. Otherwise ${renew}.`;
      return { message, preventsJoining: isPeer };
    }
    // Only the peers' trust store is known here.
    if (!isPeer) return null;
    const chain = await verifyServerChain(createPrivateKey(options.key as string), certificate, known);
    if (chain.ok) return null;
    return { message: unusable(`the trust store does not verify it (${chain.reason})`), preventsJoining: true };
  } catch (error) {
    return { message: unusable(errorMessageOf(error)), preventsJoining: false };
  }
}
