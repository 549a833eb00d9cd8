/**
 * Writes one batch at a time, and sends it again during an outage. Each is a numbered upload (NU1 to NU5), so the
 * leaders recognize the records that an earlier attempt has stored.
 */
import { FAULTS_HEADER, KEY_SEPARATOR_HEADER, LAYOUT_HEADER, UPLOAD_HEADER } from "@vitrine/api";
import { type CallOptions, noResponse } from "@vitrine/live-client";
import { ApiError, type ClusterApi, hasStatus, retrying, topicPath } from "@vitrine/app-server/cluster-api";
import { isAbort, warnOfRetry } from "../run-command.ts";
import type { BatchOutcome, Summary } from "./batch-outcome.ts";
import type { Batch, KeyedForm } from "./batch.ts";

/** One summary instead of a receipt for each record, and no further line after an invalid one. */
const PREFER = { prefer: "return=minimal, handling=strict" };
/** A number is a producer epoch, which has 15 bits. */
const NUMBERS_PER_ID = 32_000;

export interface WriterOptions {
  readonly query: NonNullable<CallOptions["query"]>;
  /** The request in flight is completed, and no other is sent. */
  readonly signal: AbortSignal;
}

export class BatchWriter {
  readonly #api: ClusterApi;
  readonly #path: string;
  readonly #options: WriterOptions;
  readonly #name = crypto.randomUUID();
  #batchCount = 0;
  /** Undefined until it is queried. Null for a server of 0.6.0, which has no numbered uploads. */
  #layout: string | null | undefined;

  constructor(api: ClusterApi, topic: string, options: WriterOptions) {
    this.#api = api;
    this.#path = topicPath(topic);
    this.#options = options;
  }

  /** Known after the first request (NU6). */
  get splitsKeys(): boolean {
    return typeof this.#layout === "string";
  }

  /** Notes each attempt in `outcome`. Rejects with the error of the last one, or the first one if interrupted. */
  async write(batch: Batch, outcome: BatchOutcome): Promise<Summary> {
    let outage: unknown;
    const onRetry = (error: ApiError) => warnOfRetry((outage = error));
    const mayRepeat = () => hasKey(batch) || this.#layout !== null || outcome.reachedCount === 0;
    this.#batchCount++;
    try {
      return await retrying(() => this.#attempt(batch, outcome), { signal: this.#options.signal, onRetry, mayRepeat });
    } catch (error) {
      throw isAbort(error) ? outage : error;
    }
  }

  async #attempt(batch: Batch, outcome: BatchOutcome, mayQueryAgain = true): Promise<Summary> {
    const isResent = outcome.reachedCount > 0;
    if (this.#layout === undefined && !hasKey(batch)) this.#layout = await this.#queryLayout(batch);
    try {
      const { path, ...request } = this.#requestFor(batch, this.#identityOf(batch, isResent));
      const summary = await this.#api.json<Summary>("POST", path, { ...request, awaitsContinue: true });
      outcome.noteSummary(summary);
      return summary;
    } catch (error) {
      outcome.noteFailure(error instanceof ApiError ? error.problem : noResponse("POST", this.#path));
      // The partitions have changed, or the server was replaced with the previous release.
      if (isResent || !(hasStatus(error, 412) || isUnsupported(error))) throw error;
      this.#layout = undefined;
      if (mayQueryAgain) return this.#attempt(batch, outcome, false);
      throw new ApiError({ ...error.problem, status: 503, retriable: true });
    }
  }

  #identityOf(batch: Batch, isResent: boolean): Record<string, string> {
    if (hasKey(batch)) return { "idempotency-key": `${this.#name}-${this.#batchCount}` };
    const id = { "producer-id": `${this.#name}-${Math.floor(this.#batchCount / NUMBERS_PER_ID)}` };
    // After a rollback to 0.6.0, keyed lines must be rejected, because they would be stored as values.
    if (this.#layout === null) return isKeyed(batch.form) ? id : {};
    return {
      ...id,
      [UPLOAD_HEADER]: `${this.#batchCount % NUMBERS_PER_ID} ${this.#layout}${isResent ? " resent" : ""}`,
    };
  }

  /** It writes no record, so it must not be a hit of a fault rule. */
  async #queryLayout(batch: Batch): Promise<string | null> {
    const headers = { "producer-id": this.#name, [UPLOAD_HEADER]: "layout", [FAULTS_HEADER]: "off" };
    const { path, ...request } = this.#requestFor(batch, headers);
    try {
      return (await this.#api.request("POST", path, { ...request, body: "" })).headers.get(LAYOUT_HEADER);
    } catch (error) {
      if (isUnsupported(error)) return null;
      throw error;
    }
  }

  #requestFor({ form, isLarge, body }: Batch, headers: Readonly<Record<string, string>>) {
    const request = (route: string, contentType: string, query: CallOptions["query"] = {}) => ({
      path: `${this.#path}/${route}`,
      body,
      contentType,
      headers: { ...PREFER, ...headers, ...(isKeyed(form) && { [KEY_SEPARATOR_HEADER]: form.keySeparator.toHex() }) },
      query: { ...this.#options.query, ...query },
    });
    if (form === "value" || isKeyed(form)) return request("values", "application/octet-stream", { split: "lines" });
    if (form === "envelope") return request("records", isLarge ? "application/json" : "application/x-ndjson");
    const types = form.types() ?? undefined;
    return request("records", `text/csv; header=${form.hasHeader ? "present" : "absent"}`, { types });
  }
}

const isKeyed = (form: Batch["form"]): form is KeyedForm => typeof form !== "string" && "keySeparator" in form;

/** An envelope that is too large for a stream is a buffered write, with an `Idempotency-Key`. */
const hasKey = ({ form, isLarge }: Batch) => isLarge && form === "envelope";

/** 0.6.0 ignores unknown headers, but rejects a `Producer-Id` without a sequence. So it never stores such a batch. */
function isUnsupported(error: unknown): error is ApiError {
  return hasStatus(error, 422) && error.problem.errors?.[0]?.pointer === "Producer-Id";
}
