/** HTTPS and authentication for the REST API of a standalone worker, from its properties. */
import { isLoopback } from "@vitrine/core";
import type { TlsSource } from "@vitrine/certificates";
import { clientPropertiesOf } from "@vitrine/engine-kafka";
import type { HttpSecurity } from "@vitrine/http-server";
import { type Outcome, refused } from "../outcome.ts";
import { logProblems } from "../services/service-access.ts";

/** Kafka Connect's prefix for the TLS settings of its REST API. */
const HTTPS_PREFIX = "listeners.https.";
const AUTHENTICATION_PREFIX = "vitrine.authentication.";
export const KEYSTORE_SETTING = `${HTTPS_PREFIX}ssl.keystore.location`;
export const AUTHENTICATION_SETTING = `${AUTHENTICATION_PREFIX}url`;

type Settings = ReadonlyMap<string, string>;

export interface WorkerSecurity {
  readonly tls: TlsSource | undefined;
  readonly authenticate: HttpSecurity["authenticate"] | undefined;
}

export async function openWorkerSecurity(settings: Settings): Promise<Outcome<WorkerSecurity>> {
  const authenticate = await openAuthentication(settings);
  if (!authenticate.ok) return authenticate;
  const tls = await openTls(below(settings, HTTPS_PREFIX));
  return tls.ok ? { ok: true, value: { tls: tls.value, authenticate: authenticate.value } } : tls;
}

async function openTls(https: Settings): Promise<Outcome<TlsSource | undefined>> {
  if (!https.has("ssl.keystore.location") && !https.has("ssl.keystore.key")) return { ok: true, value: undefined };
  if ((https.get("ssl.client.auth") ?? "none") !== "none")
    return refused(
      `${HTTPS_PREFIX}ssl.client.auth is not supported; authenticate callers with ${AUTHENTICATION_SETTING}.`,
    );
  const { ReloadingTls, TlsSettingError } = await import("@vitrine/certificates");
  const withDefaults = new Map([["ssl.keystore.type", "PEM"], ...https]);
  try {
    const settings = (name: string) => withDefaults.get(name);
    return { ok: true, value: new ReloadingTls({ name: "the REST API", settings, logger: logProblems }) };
  } catch (error) {
    if (!(error instanceof TlsSettingError)) throw error;
    return refused(`The ${HTTPS_PREFIX}* settings are invalid: ${error.message}`);
  }
}

async function openAuthentication(settings: Settings): Promise<Outcome<WorkerSecurity["authenticate"]>> {
  const list = settings.get(AUTHENTICATION_SETTING);
  if (list === undefined) return { ok: true, value: undefined };
  const apiUrls = list.split(",").map((url) => url.trim().replace(/\/+$/, ""));
  if (!apiUrls.every(isSafeForCredentials))
    return refused(
      `${AUTHENTICATION_SETTING} receives the callers' credentials, so each URL must begin with https://, or be on ` +
        "loopback, and must not contain a user; for example https://gateway.example:8080.",
    );
  // The brokers and the HTTP API usually have the same CA.
  const own = below(settings, AUTHENTICATION_PREFIX);
  const isTrustStore = ([name]: readonly [string, string]) => name.startsWith("ssl.truststore.");
  const trust = [...([...own].some(isTrustStore) ? own : settings)].filter(isTrustStore);
  const client = clientPropertiesOf(new Map([["security.protocol", "SSL"], ["ssl.truststore.type", "PEM"], ...trust]));
  if (!client.ok) return client;
  const { tlsFetch } = await import("@vitrine/authentication");
  const { delegatedAuthentication } = await import("@vitrine/http-server/delegated");
  const fetchHttps = tlsFetch(client.value.tls ?? {});
  const fetchApi: typeof fetch = (url, init) =>
    (new Request(url).url.startsWith("https:") ? fetchHttps : fetch)(url, init);
  return {
    ok: true,
    value: delegatedAuthentication({ service: "Kafka Connect", apiUrls, secret: null, fetch: fetchApi }),
  };
}

function isSafeForCredentials(text: string): boolean {
  const url = URL.parse(text);
  if (url === null || url.username !== "" || url.password !== "") return false;
  return url.protocol === "https:" || (url.protocol === "http:" && isLoopback(url.hostname));
}

function below(settings: Settings, prefix: string): Settings {
  const own = [...settings].filter(([name]) => name.startsWith(prefix));
  return new Map(own.map(([name, value]) => [name.slice(prefix.length), value.trim()]));
}
