/**
 * The certificates, JWT validator and login limit of one process. Needs only the security settings, so the gateway and
 * the services use it too. Without such settings it reads no file and starts no timer.
 */
import { commonNameOf, type LoadedTls, ReloadingTls, subjectOf } from "@vitrine/security/certificates";
import { TlsSettingError, type TlsSource } from "@vitrine/security/certificates";
import { errorMessageOf, INTERNAL_SERVER_NAME, isReservedListener, type Logger, PEER_LISTENER } from "@vitrine/core";
import type { TlsChoice } from "@vitrine/kafka-connections";
import { LoginLimiter } from "@vitrine/security";
import { IdentityProvider } from "./identity-provider.ts";
import { configuredName, ListenerSettingError, listenerSettings, overrideOf } from "./protocols.ts";
import { type Properties, protocolOf, usesTls } from "./protocols.ts";

export interface NodeSecurity {
  /** undefined if the listener does not use TLS. Throws ListenerSettingError if its stores are unusable. */
  readonly tlsOf: (listenerName: string) => TlsSource | undefined;
  /** The current options for connections to peer and internal listeners; null if they do not use TLS. */
  readonly peerTls: () => TlsChoice;
  readonly provider: IdentityProvider;
  /** Shared by the Kafka and HTTP listeners. */
  readonly limiter: LoginLimiter;
  /** When the certificate of each listener in use expires, by the wall clock. */
  readonly certificates: () => readonly { readonly listener: string; readonly expiresMs: number }[];
  /** When the first of those certificates or their CAs expires; null without TLS. */
  readonly certificateExpiryMs: () => number | null;
  /** Whether a listener has rejected its changed stores, and still uses the previous ones. */
  readonly hasRejectedCertificate: () => boolean;
  /** Applies a broker's dynamic `listener.name.NAME.ssl.*` store settings to its client listeners. */
  readonly reconfigure: (dynamic: Properties) => void;
  /** Why `reconfigure` could not use these settings; null if it could. */
  readonly storeError: (dynamic: Properties) => string | null;
  readonly close: () => void;
}

/** As in Kafka, only the stores can change at run time. */
export const DYNAMIC_SETTING = /(?:^|\.)ssl\.(?:keystore|truststore|key)\./;

/** Throws ListenerSettingError, whose message names the setting and the fix. */
export function openNodeSecurity(properties: Properties, logger: Logger): NodeSecurity {
  const sources = new Map<string, ReloadingTls>();
  const peerName = configuredName(properties, PEER_LISTENER);
  const tlsOf = (listenerName: string) => {
    if (!usesTls(protocolOf(properties, listenerName))) return undefined;
    const name = configuredName(properties, listenerName);
    try {
      const settings = listenerSettings(properties, name);
      const check = name === peerName ? { check: checkNodeCertificate(properties.get("node.id")) } : {};
      if (!sources.has(name))
        sources.set(name, new ReloadingTls({ name: `listener ${name}`, settings, logger, ...check }));
      return sources.get(name);
    } catch (error) {
      if (!(error instanceof TlsSettingError)) throw error;
      throw new ListenerSettingError(`listener ${name}: ${error.message}`);
    }
  };
  const withDynamic = (dynamic: Properties) =>
    [...sources].flatMap(([name, source]) => {
      if (name === peerName || isReservedListener(name)) return [];
      const initial = listenerSettings(properties, name);
      const changed = (setting: string) =>
        DYNAMIC_SETTING.test(setting) ? overrideOf(dynamic, name, setting) : undefined;
      return [{ name, source, settings: (setting: string) => changed(setting) ?? initial(setting) }];
    });
  const provider = new IdentityProvider(properties, logger);
  const peer = tlsOf(PEER_LISTENER);
  return {
    tlsOf,
    peerTls: () => (peer ? { ...peer.options, servername: INTERNAL_SERVER_NAME } : null),
    provider,
    limiter: new LoginLimiter(),
    certificates: () => [...sources].map(([listener, { expiresMs }]) => ({ listener, expiresMs })),
    certificateExpiryMs: () =>
      sources.size === 0 ? null : Math.min(...sources.values().map(({ chainExpiresMs }) => chainExpiresMs)),
    hasRejectedCertificate: () => sources.values().some(({ isRejected }) => isRejected),
    reconfigure(dynamic) {
      for (const name of dynamic.keys()) {
        if (/(?:^|\.)(?:ssl|sasl)\./.test(name) && !(name.startsWith("listener.name.") && DYNAMIC_SETTING.test(name)))
          logger("warn", `the dynamic setting ${name} has no effect; set it in the broker's file and restart`);
      }
      for (const { source, settings } of withDynamic(dynamic)) source.reconfigure(settings);
    },
    storeError(dynamic) {
      for (const { name, source, settings } of withDynamic(dynamic)) {
        try {
          source.check(settings);
        } catch (error) {
          return `listener ${name} cannot use these stores: ${errorMessageOf(error)}`;
        }
      }
      return null;
    },
    close() {
      provider.close();
      for (const source of sources.values()) source.close();
    },
  };
}

/** Peers would reject any other certificate, which is harder to diagnose. `nodeId` is absent in the gateway. */
export function checkNodeCertificate(nodeId: string | undefined): (loaded: LoadedTls) => void {
  return ({ certificate, options }) => {
    if (options.ca === undefined)
      throw new TlsSettingError("peers are verified with the cluster's CA; set ssl.truststore.location");
    const subject = subjectOf(certificate.raw);
    const isOwn = nodeId === undefined || commonNameOf(subject) === `node-${nodeId}`;
    if (isOwn && certificate.checkHost(INTERNAL_SERVER_NAME) !== undefined) return;
    throw new TlsSettingError(
      `the certificate of ${subject} cannot identify this node to its peers; it needs ` +
        `CN=${nodeId === undefined ? "gateway" : `node-${nodeId}`} and the DNS name ${INTERNAL_SERVER_NAME}`,
    );
  };
}
