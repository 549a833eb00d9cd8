/** The settings of Aiven's HTTP sink: each that routes or changes data is implemented or rejected. */
import { type ConfigOf, type SettingDefs, type SettingFault, unsupportedSetting } from "@vitrine/connect/plugin";
import { FORM_SETTINGS } from "../value-forms.ts";
import { checkHeaders, checkUrl } from "./http-call.ts";
import { OAUTH2_SETTINGS } from "./oauth2.ts";
import { checkSecret } from "./webhook-signature.ts";

const TRUST = "add the certificate authority to the worker with NODE_EXTRA_CA_CERTS";

export const HTTP_SINK_SETTINGS = {
  "http.url": {
    type: "string",
    doc: "The URL; ${topic} and ${key} are replaced by those of the record.",
    importance: "high",
    check: (value) => {
      const odd = /\$\{(?!topic\}|key\})[^}]*\}?/.exec(value)?.[0];
      return odd === undefined ? checkUrl(value) : `${odd} is unknown; use \${topic} or \${key}`;
    },
  },
  "http.method": { type: "string", doc: "The request method.", default: "POST", oneOf: ["POST", "PUT", "PATCH"] },
  "http.authorization.type": {
    type: "string",
    doc: "none, static (http.headers.authorization) or oauth2; by default static if that header is set.",
    default: null,
    oneOf: ["none", "static", "oauth2"],
  },
  "http.headers.authorization": {
    type: "password",
    doc: "The Authorization header, for example Bearer and a token.",
    default: null,
  },
  "http.headers.content.type": { type: "string", doc: "The Content-Type header.", default: "application/json" },
  "http.headers.additional": {
    type: "list",
    doc: "Other headers, each as Name: value.",
    default: [],
    check: checkHeaders,
  },
  "http.timeout": { type: "int", doc: "Request timeout in seconds.", default: 30, min: 1, max: 600 },
  "webhook.secret": {
    type: "password",
    doc: "Signs each request as Standard Webhooks specifies.",
    default: null,
    check: checkSecret,
  },
  "behavior.on.null.values": {
    type: "string",
    doc: "A tombstone is ignored, sent as DELETE, or an error. Unset: an error, unless it follows its delete event.",
    default: null,
    earlierDefault: "ignore",
    oneOf: ["ignore", "delete", "fail"],
  },
  "batching.enabled": {
    type: "boolean",
    doc: "Sends several records in one request.",
    default: false,
    group: "Batches",
  },
  "batch.max.size": {
    type: "int",
    doc: "The maximum number of records in one request.",
    default: 500,
    min: 1,
    max: 100_000,
    group: "Batches",
  },
  "batch.prefix": {
    type: "string",
    doc: "Before the first record of a request, for example [.",
    keepsWhiteSpace: true,
    default: "",
    group: "Batches",
  },
  "batch.separator": {
    type: "string",
    doc: "Between records, for example a comma.",
    keepsWhiteSpace: true,
    default: "\n",
    group: "Batches",
  },
  "batch.suffix": {
    type: "string",
    doc: "After the last record, for example ].",
    keepsWhiteSpace: true,
    default: "\n",
    group: "Batches",
  },
  ...FORM_SETTINGS,
  ...OAUTH2_SETTINGS,
  "http.proxy.host": unsupportedSetting("the sink connects to the server directly"),
  "http.ssl.trust.all.certs": unsupportedSetting(TRUST, "false"),
  "http.ssl.truststore.location": unsupportedSetting(TRUST),
} as const satisfies SettingDefs;

export type HttpSinkConfig = ConfigOf<typeof HTTP_SINK_SETTINGS>;

const NEEDS = {
  none: [],
  static: ["http.headers.authorization"],
  oauth2: ["oauth2.access.token.url", "oauth2.client.id", "oauth2.client.secret"],
} as const;

export function validateHttpSink(config: HttpSinkConfig): SettingFault[] {
  const type = config["http.authorization.type"] ?? "none";
  const errors: SettingFault[] = NEEDS[type]
    .filter((setting) => config[setting] === null)
    .map((setting) => ({ setting, message: `http.authorization.type=${type} needs ${setting}` }));
  if (!config["batching.enabled"]) return errors;
  if (config["http.url"].includes("${key}"))
    errors.push({ setting: "http.url", message: "a batch has several keys: remove ${key} or batching.enabled" });
  if (config["behavior.on.null.values"] === "delete")
    errors.push({
      setting: "behavior.on.null.values",
      message: "a batch cannot delete a key: remove behavior.on.null.values=delete or batching.enabled",
    });
  return errors;
}
