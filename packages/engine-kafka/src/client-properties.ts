/** Reads the connection settings from a Kafka client properties file (`--command-config`), as Kafka's tools do. */
import { readFileSync } from "node:fs";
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
  | { readonly ok: false; readonly sentence: string };

/** Every request carries it, and member ids start with it. */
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
    if (error instanceof SettingError) return { ok: false, sentence: error.message };
    return { ok: false, sentence: `A file named in the client properties cannot be read: ${errorMessageOf(error)}.` };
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
    tls: protocol.endsWith("SSL") ? { ...trusted(get), ...identity(get), ...nameCheck(get) } : null,
  };
}

function trusted(get: GetSetting): { readonly ca?: string } {
  const certificates = get("ssl.truststore.certificates");
  if (certificates !== "") return { ca: withLineBreaks(certificates) };
  const file = get("ssl.truststore.location");
  if (file === "") return get("ssl.ca.location") === "" ? {} : { ca: readFileSync(get("ssl.ca.location"), "utf8") };
  if (get("ssl.truststore.type") !== "PEM")
    throw new SettingError(
      `The truststore ${file} must be a PEM file, with ssl.truststore.type=PEM. To export a certificate from a Java ` +
        `keystore, run: keytool -exportcert -rfc -alias ALIAS -keystore ${file}`,
    );
  return { ca: readFileSync(file, "utf8") };
}

/** In a properties file, PEM is continued with backslashes and so becomes one line, which OpenSSL cannot read. */
function withLineBreaks(pem: string): string {
  return pem.replaceAll(
    /(-----BEGIN [A-Z0-9 ]+-----)([^-]*)(-----END [A-Z0-9 ]+-----)\s*/g,
    (_block, begin: string, body: string, end: string) =>
      `${[begin, ...(body.replaceAll(/\s/g, "").match(/.{1,64}/g) ?? []), end].join("\n")}\n`,
  );
}

function identity(get: GetSetting): {
  readonly cert?: string;
  readonly key?: string;
  readonly pfx?: Buffer;
  readonly passphrase?: string;
} {
  const passphrase = get("ssl.key.password") || get("ssl.keystore.password");
  const secret = passphrase === "" ? {} : { passphrase };
  const chain = get("ssl.keystore.certificate.chain");
  if (chain !== "") return { cert: withLineBreaks(chain), key: withLineBreaks(get("ssl.keystore.key")), ...secret };
  const file = get("ssl.keystore.location");
  if (file === "") return {};
  const type = get("ssl.keystore.type");
  if (type === "PKCS12") return { pfx: readFileSync(file), ...secret };
  if (type !== "PEM")
    throw new SettingError(
      `The keystore ${file} must be PEM or PKCS12, with ssl.keystore.type set to match. To convert a Java keystore, ` +
        `run: keytool -importkeystore -srckeystore ${file} -destkeystore client.p12 -deststoretype PKCS12`,
    );
  const pem = readFileSync(file, "utf8");
  return { cert: pem, key: pem, ...secret };
}

/** An empty value disables host name verification; the certificate chain is still verified. */
function nameCheck(get: GetSetting): { readonly checkServerIdentity?: () => undefined } {
  return get("ssl.endpoint.identification.algorithm", "https") === "" ? { checkServerIdentity: () => undefined } : {};
}
