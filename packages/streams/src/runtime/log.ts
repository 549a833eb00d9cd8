import type { LogLevel, StreamsConfig } from "../api/config.ts";
import type { DropReason } from "../api/processor.ts";
import type { RecordMetadata } from "../api/record.ts";

const THROTTLE_PERIOD_MS = 10_000;
const THROTTLE_LINES_MAX = 10;
/** A join without a match is normal, and errors have their own warning. */
const DROP_CAUSES = new Map<DropReason, string>([
  ["late", "it is late"],
  ["null_key", "its key is null"],
  ["null_value", "its value is null"],
  ["invalid_timestamp", "its timestamp is invalid"],
]);

/** An instance's log. A logger that throws does not affect processing. */
export class Log {
  readonly #logger: NonNullable<StreamsConfig["logger"]>;
  readonly #periods = new Map<string, { endMs: number; count: number }>();

  constructor({ applicationId, logger }: StreamsConfig) {
    this.#logger =
      logger ??
      ((level, message) => {
        if (level !== "debug")
          console.error(`${new Date().toISOString()} ${level.toUpperCase()} [${applicationId}] ${message}`);
      });
  }

  write(level: LogLevel, message: string): void {
    try {
      this.#logger(level, message);
    } catch (error) {
      console.error(`the logger failed to write "${message}":`, error);
    }
  }

  /** A warning that can occur for every record or retry. Each `kind` has its own limit. */
  warnThrottled(kind: "dropped" | "future" | "restamped" | "skipped" | "retry", message: string): void {
    const nowMs = performance.now();
    let period = this.#periods.get(kind);
    if (period === undefined || nowMs >= period.endMs) {
      const omitted = (period?.count ?? 0) - THROTTLE_LINES_MAX;
      if (omitted > 0) message += ` (${omitted} earlier warnings of this kind were omitted)`;
      this.#periods.set(kind, (period = { endMs: nowMs + THROTTLE_PERIOD_MS, count: 0 }));
    }
    if (++period.count <= THROTTLE_LINES_MAX) this.write("warn", message);
  }

  warnDropped(operator: string, reason: DropReason, input: RecordMetadata | null): void {
    const cause = DROP_CAUSES.get(reason);
    if (cause === undefined) return;
    const origin =
      input === null ? "" : ` (topic ${input.topic}, partition ${input.partition}, offset ${input.offset})`;
    const message = `operator ${operator} dropped a record because ${cause}${origin}`;
    this.warnThrottled("dropped", `${message}; further ones are only counted in the metrics`);
  }

  warnFuture({ topic, partition, offset }: RecordMetadata, timestampMs: number): void {
    this.warnThrottled(
      "future",
      `the timestamp ${timestampMs} (topic ${topic}, partition ${partition}, offset ${offset}) is too far in the ` +
        "future to close windows; check the producer's clock and unit (milliseconds), or raise maxTimestampAheadMs",
    );
  }

  warnRestamped(topic: string, timestampMs: number): void {
    const outcome = "the record gets the current time, and its own in the header vitrine.timestamp";
    this.warnThrottled("restamped", `the timestamp ${timestampMs} is too far ahead for topic ${topic}; ${outcome}`);
  }

  /** Calls one of the application's listeners, whose errors are only logged. */
  guard(listener: string, call: () => void): void {
    try {
      call();
    } catch (error) {
      this.write("error", `the ${listener} threw ${error instanceof Error ? error.stack : String(error)}`);
    }
  }
}
