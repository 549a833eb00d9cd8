/** Reads a Kafka Connect worker properties file. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { parseProperties } from "@vitrine/core";
import { type Outcome, refused } from "../outcome.ts";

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
  if (file === null) return { ok: true, value: new Map() };
  try {
    return { ok: true, value: parseProperties(readFileSync(file, "utf8")) };
  } catch (error) {
    return refused(`Cannot read the Kafka Connect worker settings in ${file}: ${(error as Error).message}`);
  }
}
