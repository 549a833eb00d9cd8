export type LogLevel = "debug" | "info" | "warn" | "error";

/** Writes one structured log line. The application supplies it, so that packages need no logging library. */
export type Logger = (level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>) => void;
