/** Everything that `--secure` adds to `vitrine attach`. Loaded only with that flag. */
import { randomBytes } from "node:crypto";
import { type ContainedErrors, HTTP_LISTENER, PEER_LISTENER } from "@vitrine/core";
import type { KafkaEngine, KafkaEngineOptions } from "@vitrine/kafka-client/network-engine";
import { LoginLimiter } from "@vitrine/security";
import { openNodeSecurity } from "../../node/security/node-security.ts";
import type { Progress } from "../../up/progress.ts";
import type { AttachOptions, AttachSecurity } from "../attach-options.ts";
import { type AttachedSpec, readSignIn } from "../attached-specs.ts";
import { type GatewayTls, prepareGatewayTls } from "./gateway-tls.ts";
import { openUserCluster, type UserCluster } from "./user-cluster.ts";

export interface SecureGateway extends GatewayTls {
  /** Authenticates the gateway and the services to each other. It is new at each start. */
  readonly secret: string;
  openCluster(parts: {
    readonly spec: AttachedSpec;
    readonly engineOptions: KafkaEngineOptions;
    readonly configured: KafkaEngine | null;
    readonly pathPrefix: string;
    readonly errors: ContainedErrors;
  }): UserCluster;
  close(): void;
}

export async function openSecureGateway(
  options: AttachOptions,
  secure: AttachSecurity,
  progress: Progress,
): Promise<SecureGateway> {
  const certificates = await prepareGatewayTls(options, secure, (message) => progress.warn(message));
  const node = openNodeSecurity(new Map(Object.entries(certificates.settings)), (_level, text) => progress.line(text));
  const secret = randomBytes(32).toString("base64url");
  return {
    ...certificates,
    secret,
    openCluster({ spec, ...parts }) {
      const properties = readSignIn(spec.commandConfig);
      if (!properties.ok) throw new Error(properties.message);
      const label = spec.name === null ? "" : `${spec.name}: `;
      if (properties.value.userTls === null)
        progress.warn(`${label}SASL_PLAINTEXT sends records, tokens and PLAIN passwords to the brokers unencrypted.`);
      return openUserCluster({
        ...parts,
        properties: properties.value,
        // Only names the session cookie, and the cluster may not have responded yet.
        clusterId: JSON.stringify(spec.bootstrap),
        secret,
        // The same name is a different user on each cluster.
        limiter: new LoginLimiter(),
        // The reason can contain text from the caller, so it is escaped.
        logger: (_level, message, fields) => progress.line(`  ${label}${message} ${JSON.stringify(fields)}`),
        tls: node.tlsOf(HTTP_LISTENER),
        nodeTls: node.tlsOf(PEER_LISTENER),
      });
    },
    close: () => node.close(),
  };
}
