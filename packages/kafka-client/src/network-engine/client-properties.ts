/** Reads the connection settings from a Kafka client properties file (`--command-config`), as Kafka's tools do. */
import { clientIdentity, TlsSettingError, trustedCertificates } from "@vitrine/security/certificates";
import { errorMessageOf, parseProperties } from "@vitrine/core";
import {
  type ChannelAuth,
  PASSWORD_MECHANISMS,
  type PasswordMechanism,
  type TlsChoice,
} from "@vitrine/kafka-connections";
import type { KafkaAddress } from "./engine-options.ts";
import { type GetSetting, hasCredentials, readCredentials, readMechanism, SettingError } from "./sasl-properties.ts";

export interface ClientProperties {
  readonly auth: ChannelAuth;
  readonly tls: TlsChoice;
  readonly clientId?: string;
}

/** The settings of a server whose users connect to the cluster with their own credentials. */
export interface SignInProperties {
  /** The server's own user; null if the file has no credentials. */
  readonly configured: ClientProperties | null;
  readonly passwordMechanism: PasswordMechanism;
  /** Verifies the brokers, and has no client certificate. */
  readonly userTls: TlsChoice;
}

export type ReadProperties<Value = ClientProperties> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly message: string };

/** Every request carries the client id, and member ids start with it. */
const CLIENT_ID_CHARS_MAX = 1_000;
const PORT_MAX = 65_535;
const PORT_DEFAULT = 9092;
const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
const PASSWORD_MECHANISM = "vitrine.password.mechanism";

/** Parses `a:9092,[::1]:9093,b`; returns null if the text is invalid. */
export function parseServers(text: string): KafkaAddress[] | null {
  const servers = text.split(",").map((item) => {
    const match = /^(?:[A-Z_]+:\/\/)?(?:\[([0-9a-fA-F:.]+)\]|([^:@/\s]+))(?::(\d{1,5}))?$/.exec(item.trim());
    const port = Number(match?.[3] ?? PORT_DEFAULT);
    return match && port > 0 && port <= PORT_MAX ? { host: match[1] ?? match[2]!, port } : null;
  });
  return servers.every((server) => server !== null) ? servers : null;
}

/** `clientPropertiesOf` for the text of a properties file. */
export function readClientProperties(text: string): ReadProperties {
  return clientPropertiesOf(parseProperties(text));
}

/** Returns the connection settings, or an error message. Messages never contain secrets. */
export function clientPropertiesOf(properties: ReadonlyMap<string, string>): ReadProperties {
  return attempt(properties, readClient);
}

export function readSignInProperties(text: string): ReadProperties<SignInProperties> {
  return attempt(parseProperties(text), (get) => {
    const protocol = readProtocol(get);
    if (!protocol.startsWith("SASL_"))
      throw new SettingError(
        `security.protocol is ${protocol}, so the cluster cannot identify the users who sign in; ` +
          "attach to a listener with SASL_SSL or SASL_PLAINTEXT.",
      );
    const mechanism = readMechanism(get);
    const wanted = get(PASSWORD_MECHANISM) || (mechanism === "OAUTHBEARER" ? "SCRAM-SHA-512" : mechanism);
    const passwordMechanism = PASSWORD_MECHANISMS.find((known) => known === wanted);
    if (passwordMechanism === undefined)
      throw new SettingError(`${PASSWORD_MECHANISM} must be one of ${PASSWORD_MECHANISMS.join(", ")}, not ${wanted}.`);
    return {
      configured: hasCredentials(get) ? readClient(get) : null,
      passwordMechanism,
      userTls: protocol === "SASL_SSL" ? { ...trusted(get), ...nameCheck(get) } : null,
    };
  });
}

function attempt<Value>(
  properties: ReadonlyMap<string, string>,
  read: (get: GetSetting) => Value,
): ReadProperties<Value> {
  try {
    return { ok: true, value: read((name, missing = "") => properties.get(name)?.trim() ?? missing) };
  } catch (error) {
    if (error instanceof SettingError) return { ok: false, message: error.message };
    if (error instanceof TlsSettingError) return { ok: false, message: `${error.message}.` };
    return { ok: false, message: `A file named in the client properties cannot be read: ${errorMessageOf(error)}.` };
  }
}

function readProtocol(get: GetSetting): string {
  const protocol = (get("security.protocol") || "PLAINTEXT").toUpperCase();
  if (PROTOCOLS.includes(protocol)) return protocol;
  throw new SettingError(`security.protocol must be one of ${PROTOCOLS.join(", ")}, not ${protocol}.`);
}

function readClient(get: GetSetting): ClientProperties {
  const protocol = readProtocol(get);
  const clientId = get("client.id");
  if (clientId.length > CLIENT_ID_CHARS_MAX)
    throw new SettingError(`client.id must have at most ${CLIENT_ID_CHARS_MAX} characters, not ${clientId.length}.`);
  return {
    ...(clientId !== "" && { clientId }),
    auth: protocol.startsWith("SASL_") ? readCredentials(get) : null,
    tls: protocol.endsWith("SSL") ? { ...trusted(get), ...clientIdentity(get), ...nameCheck(get) } : null,
  };
}

function trusted(get: GetSetting): { readonly ca?: string } {
  // The second name is librdkafka's.
  const location = get("ssl.truststore.location") || get("ssl.ca.location");
  const ca = trustedCertificates((name) => (name === "ssl.truststore.location" ? location : get(name)));
  return ca === null ? {} : { ca };
}

/** An empty value disables host name verification; the certificate chain is still verified. */
function nameCheck(get: GetSetting): { readonly checkServerIdentity?: () => undefined } {
  return get("ssl.endpoint.identification.algorithm", "https") === "" ? { checkServerIdentity: () => undefined } : {};
}
