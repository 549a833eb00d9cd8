/**
 * Logger levels, as in Kafka's REST API. Our workers have no named loggers, so the level of `root` applies to every
 * line.
 */
export const LOG_LEVELS = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

interface Level {
  readonly level: LogLevel;
  /** Milliseconds since 1970; null if the level was never changed. */
  readonly last_modified: number | null;
}

const ROOT = "root";
const LOGGERS_MAX = 1_000;

export class LogLevels {
  readonly #levels = new Map<string, Level>([[ROOT, { level: "INFO", last_modified: null }]]);

  all(): readonly (readonly [name: string, level: Level])[] {
    return [...this.#levels].toSorted(([a], [b]) => (a < b ? -1 : 1));
  }

  of(name: string): Level | undefined {
    return this.#levels.get(name);
  }

  /** Returns the names of the affected loggers. */
  set(name: string, level: LogLevel, nowMs: number): readonly string[] {
    const names = [...this.#levels.keys()].filter((one) => one === name || one.startsWith(`${name}.`));
    if (!names.includes(name) && this.#levels.size < LOGGERS_MAX) names.push(name);
    for (const one of names) this.#levels.set(one, { level, last_modified: nowMs });
    return names.toSorted();
  }

  isOn(level: LogLevel): boolean {
    return LOG_LEVELS.indexOf(level) >= LOG_LEVELS.indexOf(this.#levels.get(ROOT)!.level);
  }
}
