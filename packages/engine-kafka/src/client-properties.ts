/** Reads the connection settings from a Kafka client properties file (`--command-config`), as Kafka's tools do. */
import { readFileSync } from "node:fs";
import { parseProperties } from "@vitrine/core";
import { type ChannelAuth, SASL_MECHANISMS, type TlsChoice } from "@vitrine/kafka-connections";

export interface ClientProperties {
  readonly auth: ChannelAuth;
  readonly tls: TlsChoice;
}

export type ReadProperties =
  | { readonly ok: true; readonly value: ClientProperties }
  | { readonly ok: false; readonly sentence: string };

const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/** The same for the text of a properties file. */
export function readClientProperties(text: string): ReadProperties {
  return clientPropertiesOf(parseProperties(text));
}

/** Returns the connection settings, or an error message. Messages never contain secrets. */
export function clientPropertiesOf(properties: ReadonlyMap<string, string>): ReadProperties {
  const get: Get = (name, missing = "") => properties.get(name)?.trim() ?? missing;
  const protocol = (get("security.protocol") || "PLAINTEXT").toUpperCase();
  if (!PROTOCOLS.includes(protocol))
    return refused(`security.protocol must be one of ${PROTOCOLS.join(", ")}, not ${protocol}.`);
  const auth = protocol.startsWith("SASL_") ? readAuth(get) : { ok: true as const, value: null };
  if (!auth.ok) return auth;
  const tls = protocol.endsWith("SSL") ? readTls(get) : { ok: true as const, value: null };
  if (!tls.ok) return tls;
  return { ok: true, value: { auth: auth.value, tls: tls.value } };
}

type Get = (name: string, missing?: string) => string;
type Part<Value> = { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly sentence: string };

function refused(sentence: string): { readonly ok: false; readonly sentence: string } {
  return { ok: false, sentence };
}

function readAuth(get: Get): Part<ChannelAuth> {
  const configured = get("sasl.mechanism") || "GSSAPI";
  const mechanism = SASL_MECHANISMS.find((known) => known === configured);
  if (mechanism === undefined)
    return refused(`sasl.mechanism ${configured} is not supported; use one of ${SASL_MECHANISMS.join(", ")}.`);
  const jaas = get("sasl.jaas.config");
  const user = jaasOption(jaas, "username");
  const secret = jaasOption(jaas, "password");
  if (user === null || secret === null)
    return refused('sasl.jaas.config must contain username="..." and password="...".');
  return { ok: true, value: { mechanism, user, secret } };
}

/** An option of a login module: `username="alice"`, with \" inside. */
function jaasOption(jaas: string, name: string): string | null {
  const found = new RegExp(`(?:^|\\s)${name}\\s*=\\s*(?:"((?:[^"\\\\]|\\\\.)*)"|([^\\s;"]+))`).exec(jaas);
  if (found === null) return null;
  return found[1] === undefined ? found[2]! : found[1].replaceAll(/\\(.)/g, "$1");
}

function readTls(get: Get): Part<TlsChoice> {
  try {
    return { ok: true, value: { ...trusted(get), ...identity(get), ...nameCheck(get) } };
  } catch (error) {
    if (error instanceof StoreError) return refused(error.message);
    const reason = error instanceof Error ? error.message : String(error);
    return refused(`A file named in the client properties cannot be read: ${reason}.`);
  }
}

class StoreError extends Error {}

function trusted(get: Get): { readonly ca?: string } {
  const certificates = get("ssl.truststore.certificates");
  if (certificates !== "") return { ca: certificates };
  const file = get("ssl.truststore.location");
  if (file === "") return {};
  if (get("ssl.truststore.type") !== "PEM")
    throw new StoreError(
      `The truststore ${file} must be a PEM file, with ssl.truststore.type=PEM. To export a certificate from a Java ` +
        `keystore, run: keytool -exportcert -rfc -alias ALIAS -keystore ${file}`,
    );
  return { ca: readFileSync(file, "utf8") };
}

function identity(get: Get): {
  readonly cert?: string;
  readonly key?: string;
  readonly pfx?: Buffer;
  readonly passphrase?: string;
} {
  const passphrase = get("ssl.key.password") || get("ssl.keystore.password");
  const secret = passphrase === "" ? {} : { passphrase };
  const chain = get("ssl.keystore.certificate.chain");
  if (chain !== "") return { cert: chain, key: get("ssl.keystore.key"), ...secret };
  const file = get("ssl.keystore.location");
  if (file === "") return {};
  const type = get("ssl.keystore.type");
  if (type === "PKCS12") return { pfx: readFileSync(file), ...secret };
  if (type !== "PEM")
    throw new StoreError(
      `The keystore ${file} must be PEM or PKCS12, with ssl.keystore.type set to match. To convert a Java keystore, ` +
        `run: keytool -importkeystore -srckeystore ${file} -destkeystore client.p12 -deststoretype PKCS12`,
    );
  const pem = readFileSync(file, "utf8");
  return { cert: pem, key: pem, ...secret };
}

/** An empty value disables host name verification; the certificate chain is still verified. */
function nameCheck(get: Get): { readonly checkServerIdentity?: () => undefined } {
  return get("ssl.endpoint.identification.algorithm", "https") === "" ? { checkServerIdentity: () => undefined } : {};
}
