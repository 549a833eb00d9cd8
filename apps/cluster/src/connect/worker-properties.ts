/** Reads a Kafka Connect worker properties file. */
import { resolve } from "node:path";
import type { Outcome } from "../outcome.ts";
import { readPropertiesFile } from "../properties-file.ts";

/** As commander gives it. */
export interface RawConnectOptions {
  readonly connectConfig?: string;
}

/** The path, absolute; null: none was given. Refused where it cannot be read. */
export function parseConnectConfig({ connectConfig }: RawConnectOptions): Outcome<string | null> {
  if (connectConfig === undefined) return { ok: true, value: null };
  const read = readWorkerProperties(connectConfig);
  return read.ok ? { ok: true, value: resolve(connectConfig) } : read;
}

export function readWorkerProperties(file: string | null): Outcome<ReadonlyMap<string, string>> {
  return readPropertiesFile(file, "the Kafka Connect worker settings");
}
