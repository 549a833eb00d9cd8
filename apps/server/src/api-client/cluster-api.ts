/** The cluster's HTTP API for commands and init files. Failed requests throw an `ApiError` worded for a terminal. */
import { setTimeout as delay } from "node:timers/promises";
import { isProblem, type Problem } from "@vitrine/api";
import { type CallOptions, noResponse, problemOf, queryText, sseEvents } from "@vitrine/live-client";
import { errorMessageOf } from "@vitrine/core";
import { RetryPeriod, setRunningTimeout } from "@vitrine/core/running-time";
import { errorCodeOf } from "../outcome.ts";
import { CommandError, EXIT } from "./command-error.ts";
import { type HttpResponse, type Send, sendRequest, UnsentError } from "./send-request.ts";

export interface ClusterLocation {
  /** Includes any path prefix; has no trailing slash and no `/v1`. */
  readonly url: string;
  /** null if none was given. Most routes need none. */
  readonly token: string | null;
  /** Used instead of the token. Without a password, the user is prompted for it. */
  readonly login?: { readonly username: string; readonly password: string | null };
  readonly caFile?: string;
}

interface RequestOptions extends Pick<CallOptions, "query" | "json" | "body" | "contentType" | "signal"> {
  readonly headers?: Readonly<Record<string, string>>;
  readonly awaitsContinue?: boolean;
  /** How long to wait for the response, and then for each part of its body. */
  readonly timeoutMs?: number;
}

/** Longer than the server's produce timeout, so that the server reports the cause of a failure. */
const TIMEOUT_MS = 40_000;
const RETRY_PAUSE_MS = 250;
/** Long enough for a leader election or a restart of the gateway. */
export const RETRY_FOR_MS = 60_000;

const JSON_TYPE = "application/json";
const EVENT_STREAM = "text/event-stream";
const CERTIFICATE_ERROR = /CERT|SELF_SIGNED|UNABLE_TO_VERIFY/;

export class ApiError extends CommandError {
  readonly problem: Problem;

  constructor(
    problem: Problem,
    message = problemText(problem),
    exitCode: number = problem.status === 404 ? EXIT.notFound : EXIT.failed,
  ) {
    super(message, exitCode);
    this.problem = problem;
  }
}

/** Leaves out hints that describe HTTP requests, which the user of a command does not write. */
export function problemText({ detail, hint }: Pick<Problem, "detail" | "hint">): string {
  const isAboutHttp = /\b(?:curl|GET|PUT|POST|PATCH|DELETE)\b|\w=|\/(?:values|records|x-ndjson)\b/.test(hint ?? "");
  return hint === undefined || isAboutHttp ? detail : `${detail.replace(/\.$/, "")}; ${hint}`;
}

function untrustedText(url: string, code: string): string {
  const fix = code.includes("ALTNAME") ? "use a host name that it contains" : "pass the cluster's CA with --ca-file";
  return `The certificate of ${url} was rejected (${code}); ${fix}.`;
}

/** Whether the address leads to another server, such as the schema registry, or to a path that is not the API's. */
function isFromElsewhere(problem: Problem, path: string): boolean {
  if (isProblem(problem, "service-refusal")) return !path.startsWith("/services/");
  return isProblem(problem, "unexpected-answer", "unknown-path");
}

export class ClusterApi {
  readonly location: ClusterLocation;
  /** The latest `Vitrine-Unavailable` header: the brokers or partitions that are missing from a response. */
  unavailable: string | null = null;
  /** The `Vitrine-Warning` header of the latest response. */
  warning: string | null = null;
  /** The status of the latest response. */
  status = 0;

  readonly #send: Send;

  /** `send` adds the credentials. */
  constructor(location: ClusterLocation, send: Send = sendRequest) {
    this.location = location;
    this.#send = send;
  }

  /** Another server of the same cluster, which gets the same credentials. */
  at(url: string): ClusterApi {
    return new ClusterApi({ ...this.location, url }, this.#send);
  }

  /** Sends a request under `/v1`, and reads its whole response. */
  async request(
    method: string,
    path: string,
    { query, json, timeoutMs = TIMEOUT_MS, awaitsContinue = false, ...options }: RequestOptions = {},
  ): Promise<{ readonly headers: HttpResponse["headers"]; readonly chunks: readonly Uint8Array[] }> {
    const body = json === undefined ? options.body : JSON.stringify(json);
    const content = body === undefined ? {} : { "content-type": options.contentType ?? JSON_TYPE };
    const headers = { accept: JSON_TYPE, ...content, ...options.headers };
    const timeout = new AbortController();
    const startTimer = () => setRunningTimeout(() => timeout.abort(`timed out after ${timeoutMs} ms`), timeoutMs);
    const signal = AbortSignal.any([timeout.signal, ...(options.signal ? [options.signal] : [])]);
    const chunks: Uint8Array[] = [];
    let cancelTimer = startTimer();
    let response: HttpResponse;
    try {
      const url = `${this.location.url}/v1${path}${queryText(query)}`;
      response = await this.#send(url, {
        method,
        headers,
        signal,
        awaitsContinue,
        ...(body !== undefined && { body }),
      });
      for await (const chunk of response.body ?? []) {
        chunks.push(chunk);
        cancelTimer();
        cancelTimer = startTimer();
      }
    } catch (error) {
      options.signal?.throwIfAborted();
      const cause = causeOf(timeout.signal.reason ?? error);
      const unsent = error instanceof UnsentError && { side_effects: "none" as const };
      throw this.#failure({ ...noResponse(method, path), ...unsent }, path, cause);
    } finally {
      cancelTimer();
    }
    this.status = response.status;
    this.unavailable = response.headers.get("vitrine-unavailable") ?? this.unavailable;
    this.warning = response.headers.get("vitrine-warning");
    if (!response.ok) throw this.#failure(problemOf(response.status, Buffer.concat(chunks).toString()), path, "");
    return { headers: response.headers, chunks };
  }

  /** The unparsed body, which preserves large numbers. */
  async text(method: string, path: string, options: RequestOptions = {}): Promise<string> {
    return Buffer.concat((await this.request(method, path, options)).chunks).toString();
  }

  /** Posts JSON and reads the response as server-sent events. They end early if the connection is lost. */
  async *events(path: string, json: unknown, signal: AbortSignal): ReturnType<typeof sseEvents> {
    const headers = { accept: EVENT_STREAM, "content-type": JSON_TYPE };
    const request = { method: "POST", headers, body: JSON.stringify(json), signal };
    const response = await this.#send(`${this.location.url}/v1${path}`, request).catch((error: unknown) => {
      signal.throwIfAborted();
      throw this.#failure(noResponse("POST", path), path, causeOf(error));
    });
    if (response.body === null || response.headers.get("content-type")?.startsWith(EVENT_STREAM) !== true)
      throw this.#failure(problemOf(response.status, await response.text().catch(() => "")), path, "");
    try {
      yield* sseEvents(ReadableStream.from(response.body) as ReadableStream<Uint8Array<ArrayBuffer>>);
    } catch {
      signal.throwIfAborted();
    }
  }

  async json<Reply>(method: string, path: string, options: RequestOptions = {}): Promise<Reply> {
    const text = await this.text(method, path, options);
    try {
      return JSON.parse(text) as Reply;
    } catch {
      throw new CommandError(`${this.location.url} did not respond with JSON. Check the address.`, EXIT.unreachable);
    }
  }

  /** The resource, or null if it does not exist. */
  async find<Reply>(path: string): Promise<Reply | null> {
    try {
      return await this.json<Reply>("GET", path);
    } catch (error) {
      if (error instanceof ApiError && error.exitCode === EXIT.notFound) return null;
      throw error;
    }
  }

  /** Reads every page of a list. */
  async list<Row>(path: string, query: CallOptions["query"] = {}): Promise<Row[]> {
    const rows: Row[] = [];
    let cursor: string | undefined;
    do {
      const page = await this.json<{ data: Row[]; next: string | null }>("GET", path, { query: { ...query, cursor } });
      rows.push(...page.data);
      cursor = page.next ?? undefined;
    } while (cursor !== undefined);
    return rows;
  }

  /** `cause` is why the connection failed, if it did. */
  #failure(problem: Problem, path: string, cause: string): CommandError {
    const { url } = this.location;
    if (problem.status === 401 && url.startsWith("https:"))
      return new ApiError(
        problem,
        `Authentication failed at ${url}; check --user and VITRINE_PASSWORD, or --token or VITRINE_TOKEN. ` +
          "A token may have expired or been revoked, or the user may be disabled.",
      );
    if (problem.status !== 0 && !isFromElsewhere(problem, path)) return new ApiError(problem);
    if (CERTIFICATE_ERROR.test(cause)) return new CommandError(untrustedText(url, cause), EXIT.unreachable);
    const failure =
      problem.status === 0
        ? `No response from ${url} (${cause})`
        : `Unexpected response from ${url} (status ${problem.status})`;
    const message = `${failure}. Check that the cluster is running and that this is its HTTP address.`;
    return new ApiError(problem, message, EXIT.unreachable);
  }
}

function causeOf(error: unknown): string {
  const inner = error instanceof Error ? (error.cause ?? error) : error;
  return errorCodeOf(inner) || errorMessageOf(inner);
}

export const topicPath = (topic: string): string => `/topics/${pathSegment(topic, "topic")}`;
export const groupPath = (group: string): string => `/groups/${pathSegment(group, "group")}`;

/** URLs drop empty and dot segments, so such a name would address another route. */
export function pathSegment(name: string, kind: string): string {
  if (/^\.{0,2}$/.test(name)) throw new CommandError(`"${name}" cannot be used as a ${kind} name.`);
  return encodeURIComponent(name.toWellFormed());
}

export const hasStatus = (error: unknown, ...statuses: readonly number[]): error is ApiError =>
  error instanceof ApiError && statuses.includes(error.problem.status);

export const isTransient = (error: unknown): boolean =>
  hasStatus(error, 0, 429, 502, 503, 504) && (error.problem.retriable || error.problem.status !== 503);

interface RetryOptions {
  readonly signal?: AbortSignal;
  /** Called before the first retry. */
  readonly onRetry?: (error: ApiError) => void;
  /** Another HTTP status to treat as transient. */
  readonly alsoOn?: number;
  /** If false, the request is repeated only after an attempt that is known to have changed nothing. */
  readonly isIdempotent?: boolean;
}

/** Repeats a request while it fails with a transient error. */
export async function retrying<Result>(
  request: () => Promise<Result>,
  { signal, onRetry, alsoOn = -1, isIdempotent = true }: RetryOptions = {},
): Promise<Result> {
  const period = new RetryPeriod(RETRY_FOR_MS);
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof ApiError) || (error.problem.status !== alsoOn && !isTransient(error))) throw error;
      if (!isIdempotent && error.problem.side_effects !== "none") throw error;
      if (!period.hasStarted) onRetry?.(error);
      if (!period.allowsRetry()) throw error;
      await delay(RETRY_PAUSE_MS, undefined, signal === undefined ? {} : { signal });
    }
  }
}
