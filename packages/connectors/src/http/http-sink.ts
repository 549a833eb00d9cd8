/** Sends each record, or a batch of records, as an HTTP request to a webhook or an API. */
import { createHash } from "node:crypto";
import type { SinkContext, SinkRecord, SinkTask, TopicOffset, TopicPartition } from "@vitrine/connect/plugin";
import { DECIMAL, defineSink } from "@vitrine/connect/plugin";
import { Deletions, rejectTruncate } from "../deletions.ts";
import { exactBytes, exactValue } from "../exact-bytes.ts";
import { formsOf, keyFormsOf, sinkJson } from "../value-forms.ts";
import { fillAddress } from "./address-template.ts";
import { type HttpResponse, headersOf, httpCall, outcome } from "./http-call.ts";
import { HTTP_SINK_SETTINGS, type HttpSinkConfig, validateHttpSink } from "./http-sink-settings.ts";
import { AccessTokens } from "./oauth2.ts";
import { signedHeaders } from "./webhook-signature.ts";

/** Only the start of an error response is used. */
const RESPONSE_BYTES_MAX = 1_048_576;
/** Moved, or the method is not allowed. Some webhooks respond with 302 or 303 after they have taken the request. */
const WRONG_ENDPOINT = new Set([301, 307, 308, 405]);

interface Request {
  readonly method: string;
  readonly url: string;
  readonly body: Buffer<ArrayBuffer> | null;
}

const idOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

class HttpSinkTask implements SinkTask {
  readonly #config: HttpSinkConfig;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #deletions: Deletions;
  #context: SinkContext | null = null;
  #tokens: AccessTokens | null = null;
  /** The next offset of each partition: records that were accepted before a failure are not retried with the rest. */
  readonly #sent = new Map<string, number>();

  constructor(config: HttpSinkConfig) {
    this.#config = config;
    this.#deletions = new Deletions(config["behavior.on.null.values"], "delete (with ${key} in http.url) or ignore");
    const isStatic = (config["http.authorization.type"] ?? "static") === "static";
    const given = headersOf(config["http.headers.additional"], isStatic ? config["http.headers.authorization"] : null);
    const all = Object.entries({ "Content-Type": config["http.headers.content.type"], ...given });
    // Names that differ in case would be sent as one header with both values.
    this.#headers = Object.fromEntries(all.map(([name, value]) => [name.toLowerCase(), value]));
  }

  start(context: SinkContext): void {
    const config = this.#config;
    this.#context = context;
    if (config["http.authorization.type"] === "oauth2")
      this.#tokens = new AccessTokens(config, config["http.timeout"] * 1000, context.signal);
  }

  open(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#sent.delete(idOf(partition));
    this.#deletions.forget(partitions);
  }

  /** Partitions are sent concurrently, each in order. */
  async put(records: readonly SinkRecord[]): Promise<void> {
    this.#deletions.observe(records);
    const unsent = records.filter(({ original }) => original.offset >= (this.#sent.get(idOf(original)) ?? 0));
    const partitions = Map.groupBy(unsent, ({ original }) => idOf(original));
    const results = await Promise.allSettled(
      partitions.values().map(async (waiting) => {
        for (const batch of this.#batchesOf(waiting)) await this.#send(batch);
      }),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  commit(offsets: readonly TopicOffset[]): readonly TopicOffset[] {
    return this.#deletions.committable(offsets);
  }

  /** The records of a batch share their URL. One without a value is left out, or is alone if it is an error (IO33). */
  *#batchesOf(records: readonly SinkRecord[]): Iterable<readonly SinkRecord[]> {
    const config = this.#config;
    const size = config["batching.enabled"] ? config["batch.max.size"] : 1;
    const isByTopic = config["http.url"].includes("${topic}");
    const isAlone = (record: SinkRecord) => record.value.value === null && !this.#deletions.isOmitted(record);
    const joins = (first: SinkRecord, next: SinkRecord) =>
      !isAlone(first) && !isAlone(next) && (!isByTopic || first.topic === next.topic);
    for (let from = 0, until = 1; from < records.length; from = until++) {
      while (until < records.length && until - from < size && joins(records[from]!, records[until]!)) until++;
      const batch = records.slice(from, until).filter((record) => !this.#deletions.isOmitted(record));
      if (batch.length > 0) yield batch;
    }
  }

  async #send(batch: readonly SinkRecord[]): Promise<void> {
    const rejection = await this.#rejectionOf(batch);
    if (rejection !== null) for (const record of batch) await this.#context!.report(record, rejection);
    const { original } = batch.at(-1)!;
    this.#sent.set(idOf(original), original.offset + 1);
  }

  /** Returns the records' error, or null once they are delivered. Throws errors that they did not cause (IO32). */
  async #rejectionOf(batch: readonly SinkRecord[]): Promise<Error | null> {
    let request: Request;
    try {
      request = this.#requestOf(batch);
    } catch (error) {
      return error as Error;
    }
    const token = this.#tokens?.current();
    let response = await this.#call(request, batch, await token);
    if (response.status === 401 && token !== undefined)
      response = await this.#call(request, batch, await this.#tokens!.renew(token));
    const { status } = response;
    // A DELETE that is redelivered finds nothing.
    if (status < 300 || (request.method === "DELETE" && (status === 404 || status === 410))) return null;
    const message = `${new URL(request.url).origin} ${outcome(response)}`;
    if (status === 401 || status === 407) throw new Error(`${message}; check the sink's credentials`);
    // Every other record would get the same response, and errors.tolerance=all would skip the whole topic.
    if (WRONG_ENDPOINT.has(status) && request.method !== "DELETE" && !this.#config["http.url"].includes("${key}"))
      throw new Error(`${message}; check http.url and http.method`);
    if (status !== 413 || batch.length === 1) return new Error(message);
    await this.#send(batch.slice(0, batch.length >> 1));
    await this.#send(batch.slice(batch.length >> 1));
    return null;
  }

  #requestOf(batch: readonly SinkRecord[]): Request {
    const config = this.#config;
    const { topic, key, value } = batch[0]!;
    const isNull = value.value === null;
    this.#deletions.check(batch[0]!);
    if (config["http.url"].includes("${key}")) rejectTruncate(batch[0]!);
    const url = fillAddress(config["http.url"], (name) => {
      if (name === "topic") return topic;
      return key.value === null ? "" : exactValue(key, keyFormsOf(config));
    });
    if (isNull) return { method: "DELETE", url, body: null };
    const values = batch.map((record) => this.#bodyOf(record));
    const separator = Buffer.from(config["batch.separator"]);
    const parts = config["batching.enabled"]
      ? [
          Buffer.from(config["batch.prefix"]),
          ...values.flatMap((bytes, at) => (at === 0 ? [bytes] : [separator, bytes])),
          Buffer.from(config["batch.suffix"]),
        ]
      : values;
    return { method: config["http.method"], url, body: Buffer.concat(parts) };
  }

  #bodyOf({ value: data }: SinkRecord): Uint8Array {
    const { schema, value } = data;
    const isRaw = typeof value === "string" || (value instanceof Uint8Array && schema?.name !== DECIMAL);
    const forms = formsOf(this.#config);
    return isRaw ? exactBytes(data, forms) : Buffer.from(sinkJson(data, forms));
  }

  #call(request: Request, batch: readonly SinkRecord[], authorization: string | undefined): Promise<HttpResponse> {
    const { "webhook.secret": secret, "http.timeout": timeoutS } = this.#config;
    const id = idempotencyKey(request, batch);
    return httpCall({
      ...request,
      headers: {
        ...this.#headers,
        ...(authorization === undefined ? {} : { authorization }),
        "idempotency-key": `"${id}"`,
        ...(secret === null ? {} : signedHeaders(secret, id, Math.floor(Date.now() / 1000), request.body ?? "")),
      },
      timeoutMs: timeoutS * 1000,
      responseBytesMax: RESPONSE_BYTES_MAX,
      truncates: true,
      signal: this.#context!.signal,
    });
  }
}

/** The same for the same request from the same records, and different for any other (IO31). */
function idempotencyKey({ method, url, body }: Request, batch: readonly SinkRecord[]): string {
  const { original, timestampMs } = batch[0]!;
  // Without topic ids, the timestamp is what tells two records at the same offset apart.
  const identity = JSON.stringify([original.topicId ?? timestampMs, batch.at(-1)!.original.offset, method, url]);
  const hash = createHash("sha256")
    .update(identity)
    .update(body ?? "")
    .digest("hex");
  return `${idOf(original)}-${original.offset}-${hash.slice(0, 16)}`;
}

export const httpSink = defineSink({
  name: "HttpSink",
  aliases: ["HttpSinkConnector", "io.aiven.kafka.connect.http.HttpSinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Sends records over HTTP to a webhook or an API.",
  config: HTTP_SINK_SETTINGS,
  validate: validateHttpSink,
  task: (config) => new HttpSinkTask(config),
});
