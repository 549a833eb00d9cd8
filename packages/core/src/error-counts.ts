/** Counts the errors that one server returns to its clients, in bounded memory (PB60 in monitoring). */
import { isInFuture } from "./clock-steps.ts";
import type { ErrorCategory } from "./error-category.ts";
import { detachedPrefix } from "./text.ts";

/** The fields are columns of the view `client-errors`. */
export interface ReturnedError {
  /** `client.id`, the User-Agent of an HTTP client, or the origin of a rejected page. */
  readonly client_id: string;
  /** Empty if the client has not authenticated. */
  readonly principal: string;
  /** The address of the last client that received the error. */
  readonly host: string;
  /** A Kafka API, a route pattern such as `POST /topics/:topic/values`, or a frame type. */
  readonly request: string;
  /** A Kafka error, a problem type, `HTTP 409` or `CONNECTION_CLOSED`. */
  readonly error: string;
  readonly category: ErrorCategory;
  readonly resource_type: "cluster" | "topic" | "group" | "queue" | "transaction" | "subject";
  readonly resource: string;
  /** Describes the last error. Other users see it, so it never quotes a record, a URL or a credential. */
  readonly message: string;
}

export type ErrorResource = Pick<ReturnedError, "resource_type" | "resource">;

export interface ErrorCount extends ReturnedError {
  /** Unique until the process restarts. */
  readonly serial: number;
  readonly count: number;
  readonly last_ts: number;
  /** The start of the latest series, in which errors are less than a minute apart or recur on a schedule. */
  readonly series_ts: number;
  /** The number of seconds with an error in that series, or 0 once it has ended. */
  readonly repeats: number;
}

export const NO_RESOURCE: ErrorResource = { resource_type: "cluster", resource: "" };
export const CONNECTION_CLOSED = "CONNECTION_CLOSED";
export const OTHER_ERRORS = "OTHER_ERRORS";
/** Per category, so that the errors of an election or of key lookups cannot displace a client's failure. */
export const ERROR_COUNTS_MAX = 300;
const TEXT_CHARS_MAX = 256;
const SERIES_GAP_MS = 60_000;
const RETAINED_MS = 15 * 60_000;
/** A failure is remembered for this long, to recognize an hourly job. */
const SCHEDULE_MAX_MS = 65 * 60_000;
/** Two gaps that differ by at most this share are a schedule. Its series ends after `missed` gaps without an error. */
const SCHEDULE = { tolerance: 0.2, missed: 1.5 };

const OVERFLOW = {
  ...NO_RESOURCE,
  client_id: "",
  principal: "",
  host: "",
  request: "various requests",
  error: OTHER_ERRORS,
  message: `The sum of the errors beyond the ${ERROR_COUNTS_MAX} that a server counts separately`,
};

type Entry = { -readonly [Field in keyof ErrorCount]: ErrorCount[Field] } & {
  /** The time without an error that ends the series. */
  endsAfterMs: number;
  /** The time without an error before the series. */
  gapMs: number;
};

const short = (text: string) => detachedPrefix(text, TEXT_CHARS_MAX);

export class ErrorCounts {
  /** Least recently returned first. */
  readonly #entries: Record<ErrorCategory, Map<string, Entry>> = {
    normal: new Map(),
    transient: new Map(),
    failure: new Map(),
  };
  #serial = 0;

  add(returned: ReturnedError, wallMs: number): void {
    const { client_id, principal, request, error, resource_type, resource, category } = returned;
    const entries = this.#entries[category];
    const names = [client_id, principal, request, error, resource_type, resource];
    const key = JSON.stringify(names.map((name) => name.slice(0, TEXT_CHARS_MAX)));
    if (!entries.has(key) && entries.size >= ERROR_COUNTS_MAX && error !== OTHER_ERRORS) {
      const [oldestKey, oldest] = entries.entries().next().value!;
      if (wallMs - oldest.last_ts < SERIES_GAP_MS) return this.add({ ...OVERFLOW, category }, wallMs);
      entries.delete(oldestKey);
    }
    const entry = entries.get(key) ?? this.#create(returned);
    entry.count++;
    endFutureSeries(entry, wallMs);
    if (Math.floor(wallMs / 1_000) === Math.floor(entry.last_ts / 1_000)) return;
    if (wallMs - entry.last_ts >= entry.endsAfterMs) startSeries(entry, wallMs);
    entry.repeats++;
    Object.assign(entry, { last_ts: wallMs, host: returned.host, message: short(returned.message) });
    entries.delete(key);
    entries.set(key, entry);
  }

  /** Removes old counts and returns the others, which continue to change. */
  report(wallMs: number): readonly ErrorCount[] {
    return Object.values(this.#entries).flatMap((entries) => {
      for (const [key, entry] of entries) {
        endFutureSeries(entry, wallMs);
        if (wallMs - entry.last_ts < entry.endsAfterMs) continue;
        entry.repeats = 0;
        if (wallMs - entry.last_ts >= (entry.category === "failure" ? SCHEDULE_MAX_MS : RETAINED_MS))
          entries.delete(key);
      }
      return [...entries.values()].filter((entry) => entry.repeats > 0 || wallMs - entry.last_ts < RETAINED_MS);
    });
  }

  #create(returned: ReturnedError): Entry {
    const { client_id, principal, resource } = returned;
    const names = { client_id: short(client_id), principal: short(principal), resource: short(resource) };
    const series = { series_ts: 0, repeats: 0, endsAfterMs: SERIES_GAP_MS, gapMs: Infinity };
    return { ...returned, ...names, ...series, serial: this.#serial++, count: 0, last_ts: -Infinity };
  }
}

/** After the clock was set back, the series would otherwise last until the clock had reached it again. */
function endFutureSeries(entry: Entry, wallMs: number): void {
  if (!isInFuture(entry.last_ts, wallMs)) return;
  const endedMs = wallMs - SERIES_GAP_MS;
  Object.assign(entry, { last_ts: endedMs, series_ts: endedMs, endsAfterMs: SERIES_GAP_MS, gapMs: Infinity });
}

/** The third run of a job that fails on a schedule continues the two before it, which count as one repeat each. */
function startSeries(entry: Entry, wallMs: number): void {
  const gapMs = wallMs - entry.last_ts;
  const isScheduled = entry.category === "failure" && Math.abs(gapMs / entry.gapMs - 1) <= SCHEDULE.tolerance;
  entry.series_ts = isScheduled ? entry.series_ts - entry.gapMs : wallMs;
  entry.repeats = isScheduled ? 2 : 0;
  entry.endsAfterMs = isScheduled ? SCHEDULE.missed * gapMs : SERIES_GAP_MS;
  entry.gapMs = gapMs;
}
