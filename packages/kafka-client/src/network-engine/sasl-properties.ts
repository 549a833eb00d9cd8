/** Reads the SASL settings of a client properties file, under the Java client's names or librdkafka's. */
import { trustedCertificates } from "@vitrine/security/certificates";
import { PASSWORD_MECHANISMS, type SaslCredentials } from "@vitrine/kafka-connections";
import { CachedTokens, fileTokens, requestToken } from "./token-sources.ts";

/** Returns the trimmed value of a setting, or `missing`, which defaults to the empty string. */
export type GetSetting = (name: string, missing?: string) => string;

/** An invalid setting. The message is for the user, and contains no secret. */
export class SettingError extends Error {}

const MECHANISMS = [...PASSWORD_MECHANISMS, "OAUTHBEARER"] as const;
const ENDPOINT = "sasl.oauthbearer.token.endpoint.url";
const EXTENSION_PREFIX = "extension_";

export function readMechanism(get: GetSetting): (typeof MECHANISMS)[number] {
  const configured = get("sasl.mechanism") || get("sasl.mechanisms") || "GSSAPI";
  const mechanism = MECHANISMS.find((known) => known === configured);
  if (mechanism !== undefined) return mechanism;
  throw new SettingError(`sasl.mechanism ${configured} is not supported; use one of ${MECHANISMS.join(", ")}.`);
}

/** Whether the settings name a user, completely or not. */
export function hasCredentials(get: GetSetting): boolean {
  return jaasOptions(get).size > 0 || ["sasl.username", "sasl.password", ENDPOINT].some((name) => get(name) !== "");
}

export function readCredentials(get: GetSetting): SaslCredentials {
  const mechanism = readMechanism(get);
  const jaas = jaasOptions(get);
  if (mechanism === "OAUTHBEARER")
    return { mechanism, tokens: readTokenSource(get, jaas), extensions: readExtensions(get, jaas) };
  const user = jaas.get("username") ?? (get("sasl.username") || null);
  const secret = jaas.get("password") ?? (get("sasl.password") || null);
  if (user === null || secret === null)
    throw new SettingError('sasl.jaas.config must contain username="..." and password="...".');
  return { mechanism, user, secret };
}

/** The options of the login module, such as `username="alice"`. A quoted value may contain \". */
function jaasOptions(get: GetSetting): ReadonlyMap<string, string> {
  const options = get("sasl.jaas.config").matchAll(/(?:^|\s)([\w.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s;"]+))/g);
  return new Map(Array.from(options, ([, name, quoted, bare]) => [name!, bare ?? quoted!.replaceAll(/\\(.)/g, "$1")]));
}

function readTokenSource(get: GetSetting, jaas: ReadonlyMap<string, string>) {
  const url = URL.parse(get(ENDPOINT));
  if (url?.protocol === "file:") return fileTokens(url);
  if (url === null || !["http:", "https:"].includes(url.protocol))
    throw new SettingError(`OAUTHBEARER needs ${ENDPOINT}: an https:// token endpoint, or a file:// URL of a token.`);
  const encode = get("sasl.oauthbearer.header.urlencode") === "true" ? encodeURIComponent : String;
  const required = (name: "id" | "secret", option: string) => {
    const setting = `sasl.oauthbearer.client.credentials.client.${name}`;
    const value = get(setting) || jaas.get(option) || get(`sasl.oauthbearer.client.${name}`);
    if (value !== "") return encode(value);
    throw new SettingError(
      `OAUTHBEARER supports only the client credentials grant; set ${setting}, or ${option} in sasl.jaas.config.`,
    );
  };
  const trust = new Map([["ssl.truststore.location", get("https.ca.location")], ...jaas]);
  const client = {
    url,
    clientId: required("id", "clientId"),
    clientSecret: required("secret", "clientSecret"),
    scope: get("sasl.oauthbearer.scope") || (jaas.get("scope") ?? ""),
    ca: trustedCertificates((name) => trust.get(name)) ?? undefined,
  };
  return new CachedTokens(() => requestToken(client));
}

function readExtensions(get: GetSetting, jaas: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const extensions = new Map<string, string>();
  for (const item of get("sasl.oauthbearer.extensions").split(",").filter(Boolean)) {
    const [name = "", ...value] = item.trim().split("=");
    extensions.set(name, value.join("="));
  }
  for (const [name, value] of jaas)
    if (name.startsWith(EXTENSION_PREFIX)) extensions.set(name.slice(EXTENSION_PREFIX.length), value);
  for (const [name, value] of extensions)
    if (name === "auth" || !/^[A-Za-z]+$/.test(name) || !/^[ -~]+$/.test(value))
      throw new SettingError(
        `Invalid SASL extension ${name}: use a name of letters other than auth, and a printable ASCII value.`,
      );
  return extensions;
}
