/** Each listener's security protocol and its `listener.name.NAME.` overrides. No I/O. */
import { DEFAULT_CLIENT_LISTENER, HTTP_LISTENER, INTERNAL_LISTENER, isReservedListener } from "@vitrine/core";
import { PEER_LISTENER } from "@vitrine/core";

/** An invalid listener setting. The message names the setting, the value and the fix. */
export class ListenerSettingError extends Error {}

export type Properties = ReadonlyMap<string, string>;

/** The index is Kafka's id of the protocol. */
export const SECURITY_PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] as const;
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number];

const PROTOCOL_MAP = "listener.security.protocol.map";

export const usesTls = (protocol: SecurityProtocol) => protocol === "SSL" || protocol === "SASL_SSL";
export const usesSasl = (protocol: SecurityProtocol) => protocol === "SASL_PLAINTEXT" || protocol === "SASL_SSL";

/** Throws ListenerSettingError. */
export function protocolOf(properties: Properties, listenerName: string): SecurityProtocol {
  const protocols = readProtocolMap(properties);
  const name = configuredName(properties, listenerName);
  // As in Kafka, a controller listener beside a secured one must state its protocol.
  const hasSecuredName = boundNamesOf(properties).some((bound) => /^(?:SSL|SASL_SSL|SASL_PLAINTEXT)$/.test(bound));
  const isController = protocols === null && !hasSecuredName && controllerNamesOf(properties).includes(name);
  const isPlaintextByDefault = name === DEFAULT_CLIENT_LISTENER || isReservedListener(name) || isController;
  const mapped = protocols === null ? SECURITY_PROTOCOLS.find((protocol) => protocol === name) : protocols.get(name);
  const protocol = mapped ?? (isPlaintextByDefault ? "PLAINTEXT" : null);
  if (protocol === null) {
    throw new ListenerSettingError(
      `listener ${name} has no security protocol; add ${name}:PLAINTEXT to ${PROTOCOL_MAP}`,
    );
  }
  if (name === HTTP_LISTENER && usesSasl(protocol))
    throw new ListenerSettingError(`${PROTOCOL_MAP} has HTTP:${protocol}; use HTTP:SSL or HTTP:PLAINTEXT`);
  const internal = listenerName === INTERNAL_LISTENER ? protocols?.get(INTERNAL_LISTENER) : undefined;
  if (internal !== undefined && usesTls(internal) !== usesTls(protocol))
    throw new ListenerSettingError(`${PROTOCOL_MAP} must give ${INTERNAL_LISTENER} the same protocol as ${name}`);
  return protocol;
}

export function hasAuthorizer(properties: Properties): boolean {
  return (properties.get("authorizer.class.name") ?? "").trim() !== "";
}

/**
 * Whether any listener uses TLS or authentication, or the authorizer is on. The internal listener then requires the
 * cluster secret. Throws ListenerSettingError.
 */
export function isSecured(properties: Properties): boolean {
  const names = [...boundNamesOf(properties), PEER_LISTENER, HTTP_LISTENER];
  return (
    hasAuthorizer(properties) ||
    properties.get("vitrine.http.authentication.enable") === "true" ||
    names.some((name) => protocolOf(properties, name) !== "PLAINTEXT")
  );
}

/** Whether a listener requires SASL, or a client listener a certificate. Throws ListenerSettingError. */
export function authenticatesAnywhere(properties: Properties): boolean {
  const peer = configuredName(properties, PEER_LISTENER);
  return boundNamesOf(properties).some((name) => {
    const protocol = protocolOf(properties, name);
    if (protocol !== "SSL" || name === peer || isReservedListener(name)) return usesSasl(protocol);
    return listenerSettings(properties, name)("ssl.client.auth")?.trim().toLowerCase() === "required";
  });
}

/**
 * The name under which a listener is configured. The internal listener shares the settings of the peer listener, which
 * in Kafka's form is the first controller listener.
 */
export function configuredName(properties: Properties, listenerName: string): string {
  if (listenerName !== PEER_LISTENER && listenerName !== INTERNAL_LISTENER) return listenerName;
  const bound = boundNamesOf(properties);
  const [controller] = controllerNamesOf(properties);
  return !bound.includes(PEER_LISTENER) && controller && bound.includes(controller) ? controller : PEER_LISTENER;
}

/** Looks a setting up with the listener's and mechanism's prefix, then with the listener's, then without one. */
export function listenerSettings(properties: Properties, listenerName: string, mechanism?: string) {
  return (name: string): string | undefined =>
    (mechanism === undefined ? undefined : overrideOf(properties, `${listenerName}.${mechanism}`, name)) ??
    overrideOf(properties, listenerName, name) ??
    properties.get(name);
}

/** `listener.name.SCOPE.NAME`. A `VITRINE_SET_` variable cannot encode an underscore, so `-` and `.` also match it. */
export function overrideOf(properties: Properties, scope: string, name: string): string | undefined {
  return ["_", "-", "."]
    .map((separator) => properties.get(`listener.name.${scope.toLowerCase().replaceAll("_", separator)}.${name}`))
    .find((value) => value !== undefined)
    ?.trim();
}

export function listOf(properties: Properties, setting: string): string[] {
  return itemsOf(properties.get(setting));
}

export function itemsOf(text = ""): string[] {
  const items = text.split(",");
  return items.map((item) => item.trim()).filter((item) => item !== "");
}

function boundNamesOf(properties: Properties): string[] {
  return listOf(properties, "listeners").map((item) => item.split(":")[0]!.toUpperCase());
}

function controllerNamesOf(properties: Properties): string[] {
  return listOf(properties, "controller.listener.names").map((name) => name.toUpperCase());
}

/** null if the setting is absent. */
export function readProtocolMap(properties: Properties): Map<string, SecurityProtocol> | null {
  const items = listOf(properties, PROTOCOL_MAP);
  if (items.length === 0) return null;
  const protocols = new Map<string, SecurityProtocol>();
  for (const item of items) {
    const [name = "", given, ...rest] = item.split(":").map((part) => part.trim().toUpperCase());
    const protocol = SECURITY_PROTOCOLS.find((known) => known === given);
    if (name === "" || rest.length > 0 || protocol === undefined) {
      throw new ListenerSettingError(
        `${PROTOCOL_MAP} has the invalid entry ${item}; use NAME:PROTOCOL with one of ${SECURITY_PROTOCOLS.join(", ")}`,
      );
    }
    protocols.set(name, protocol);
  }
  return protocols;
}
