/** OAuth 2.0 access tokens by the client credentials grant, with the settings of Aiven's HTTP sink. */
import { type ConfigOf, isMembers, parseJson, type SettingDefs } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { checkUrl, httpCall, outcome } from "./http-call.ts";

const GROUP = { group: "OAuth 2.0", importance: "low" } as const;
const text = <Default extends string | null>(doc: string, value: Default) =>
  ({ type: "string", doc, default: value, ...GROUP }) as const;

export const OAUTH2_SETTINGS = {
  "oauth2.access.token.url": { ...text("The token endpoint.", null), check: checkUrl },
  "oauth2.client.id": text("The client id.", null),
  "oauth2.client.secret": { type: "password", doc: "The client secret.", default: null, ...GROUP },
  "oauth2.client.scope": text("The scope to request.", null),
  "oauth2.client.authorization.mode": {
    ...text("HEADER sends id and secret as Basic credentials, URL as form fields.", "HEADER"),
    oneOf: ["HEADER", "URL"],
  },
  "oauth2.grant.type": text("The grant type.", "client_credentials"),
  "oauth2.request.grant.type.property": text("The form field of the grant type.", "grant_type"),
  "oauth2.request.client.id.property": text("The form field of the client id.", "client_id"),
  "oauth2.request.client.secret.property": text("The form field of the client secret.", "client_secret"),
  "oauth2.response.token.property": text("The field of the response that has the token.", "access_token"),
} as const satisfies SettingDefs;

const RESPONSE_BYTES_MAX = 1_048_576;

export class AccessTokens {
  readonly #config: ConfigOf<typeof OAUTH2_SETTINGS>;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  #current: Promise<string> | null = null;

  constructor(config: ConfigOf<typeof OAUTH2_SETTINGS>, timeoutMs: number, signal: AbortSignal) {
    this.#config = config;
    this.#timeoutMs = timeoutMs;
    this.#signal = signal;
  }

  /** The Authorization header. Partitions share one token, and one request for it. */
  current(): Promise<string> {
    return (this.#current ??= this.#request().catch((error: unknown) => {
      this.#current = null;
      throw error;
    }));
  }

  /** Replaces a token that the server has rejected, unless another partition has already replaced it. */
  renew(rejected: Promise<string>): Promise<string> {
    if (this.#current === rejected) this.#current = null;
    return this.current();
  }

  async #request(): Promise<string> {
    const config = this.#config;
    const [id, secret] = [config["oauth2.client.id"]!, config["oauth2.client.secret"]!];
    const form = new URLSearchParams([[config["oauth2.request.grant.type.property"], config["oauth2.grant.type"]]]);
    const headers: Record<string, string> = { "Content-Type": "application/x-www-form-urlencoded" };
    if (config["oauth2.client.scope"] !== null) form.set("scope", config["oauth2.client.scope"]);
    if (config["oauth2.client.authorization.mode"] === "HEADER")
      headers["Authorization"] = `Basic ${Buffer.from(`${id}:${secret}`).toString("base64")}`;
    else {
      form.set(config["oauth2.request.client.id.property"], id);
      form.set(config["oauth2.request.client.secret.property"], secret);
    }
    const response = await httpCall({
      url: config["oauth2.access.token.url"]!,
      method: "POST",
      headers,
      body: form.toString(),
      timeoutMs: this.#timeoutMs,
      responseBytesMax: RESPONSE_BYTES_MAX,
      signal: this.#signal,
    });
    if (response.status >= 300) throw new Error(`oauth2.access.token.url ${outcome(response)}`);
    const property = config["oauth2.response.token.property"];
    // A parser's message would quote the response, which may hold the token.
    const body = await Promise.resolve(response.text)
      .then(parseJson)
      .catch(() => null);
    const token = isMembers(body) ? ownValue(body, property) : null;
    if (typeof token !== "string")
      throw new Error(`the response of oauth2.access.token.url has no ${property}; see oauth2.response.token.property`);
    return `Bearer ${token}`;
  }
}
