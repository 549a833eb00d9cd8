import { readFileSync } from "node:fs";
import { errorMessageOf, parseProperties } from "@vitrine/core";
import { type Outcome, failure } from "./outcome.ts";

/** Without a file, there are no properties. `contents` names them in the error message. */
export function readPropertiesFile(file: string | null, contents: string): Outcome<ReadonlyMap<string, string>> {
  if (file === null) return { ok: true, value: new Map() };
  try {
    return { ok: true, value: parseProperties(readFileSync(file, "utf8")) };
  } catch (error) {
    return failure(`Cannot read ${contents} in ${file}: ${errorMessageOf(error)}`);
  }
}

export const readWorkerProperties = (file: string | null) =>
  readPropertiesFile(file, "the Kafka Connect worker settings");
export const readSqlProperties = (file: string | null) => readPropertiesFile(file, "the SQL server settings");
