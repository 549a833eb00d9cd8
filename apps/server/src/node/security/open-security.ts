/** Connects a node's security settings to its metadata: users' credentials and dynamic settings. */
import { SCRAM_MECHANISMS } from "@vitrine/security/authentication";
import type { Broker } from "@vitrine/broker";
import type { LoginGuard } from "@vitrine/broker/listener";
import { HTTP_LISTENER, type Logger } from "@vitrine/core";
import { configOf, type MetadataImage, scramKey, userStateOf } from "@vitrine/metadata";
import type { NodeConfig } from "../config.ts";
import { type SecuredListeners, secureListeners } from "./listener-security.ts";
import { type NodeSecurity, openNodeSecurity } from "./node-security.ts";
import { ListenerSettingError } from "./protocols.ts";

type OpenedSecurity =
  | { readonly ok: true; readonly nodeSecurity: NodeSecurity; readonly kafkaListeners: SecuredListeners }
  | { readonly ok: false; readonly message: string };

/** Loads every listener's certificates, so that an invalid setting stops the node before it opens its data. */
export function openSecurity(parts: {
  readonly config: NodeConfig;
  readonly secret: string;
  readonly logger: Logger;
  /** Not called before a client connects. */
  readonly image: () => MetadataImage;
  readonly peerGuard: LoginGuard;
}): OpenedSecurity {
  const { config, logger, image } = parts;
  const stateOf = (user: string) => userStateOf(image(), user);
  const credentialsOf = (user: string) =>
    SCRAM_MECHANISMS.flatMap((mechanism) => image().scramCredentials.get(scramKey(user, mechanism)) ?? []);
  let nodeSecurity: NodeSecurity | undefined;
  try {
    nodeSecurity = openNodeSecurity(config.properties, logger);
    if (config.listen.http) nodeSecurity.tlsOf(HTTP_LISTENER);
    return {
      ok: true,
      nodeSecurity,
      kafkaListeners: secureListeners({ ...parts, nodeSecurity, credentialsOf, stateOf }),
    };
  } catch (error) {
    nodeSecurity?.close();
    if (!(error instanceof ListenerSettingError)) throw error;
    return { ok: false, message: `Node ${config.nodeId} cannot start: ${error.message}.` };
  }
}

/** As in Kafka, every change of this broker's dynamic settings reloads the stores of its client listeners. */
export function followDynamicStores(broker: Broker, nodeSecurity: NodeSecurity): void {
  const dynamicOf = (image: MetadataImage) => configOf(image, "broker", String(broker.config.nodeId));
  let applied = dynamicOf(broker.image);
  broker.onDelta(({ after }) => {
    if (dynamicOf(after) === applied) return;
    applied = dynamicOf(after);
    nodeSecurity.reconfigure(applied);
  });
}

/** Clients retry the old password until they are redeployed, which must not lock out the new one (AC24). */
export function followPasswordChanges(broker: Broker, { limiter }: NodeSecurity): void {
  let known = broker.image.scramCredentials;
  broker.onDelta(({ after }) => {
    if (after.scramCredentials === known) return;
    for (const [key, { user, storedKey }] of known) {
      const current = after.scramCredentials.get(key)?.storedKey;
      const isSame = current === storedKey || (current !== undefined && Buffer.compare(current, storedKey) === 0);
      if (!isSame) limiter.passwordChanged(user, performance.now());
    }
    known = after.scramCredentials;
  });
}
