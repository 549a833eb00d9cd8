/** Debezium's PostgreSQL connector in one JVM, and the form in which its records and ours are compared. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Schema } from "@vitrine/connect/plugin";
import { JAVA_FLAGS } from "../../clients/available.ts";

/** Numbers are strings and bytes are hex, in values and in the defaults of schemas. */
export interface Printed {
  readonly schema: Schema | null;
  readonly value: unknown;
}

export interface PrintedRecord {
  readonly topic: string;
  readonly key: Printed;
  readonly value: Printed;
  readonly headers: readonly (readonly [string, Printed])[];
}

interface Part {
  readonly schema?: Schema;
  readonly schemaId?: number;
  readonly value: unknown;
}

type Line = { name: string } & (
  | { error: string }
  | { topic: string; key: Part; value: Part; headers: [string, Part][] }
);

export interface Debezium extends AsyncDisposable {
  /** The records so far, by connector name. */
  readonly records: ReadonlyMap<string, readonly PrintedRecord[]>;
  /** Throws if a task or the JVM has failed. */
  readonly check: () => void;
}

export function startDebezium(classPath: string, configs: readonly Readonly<Record<string, string>>[]): Debezium {
  const flags = [...JAVA_FLAGS, "-Xmx512m", "-Duser.timezone=UTC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"];
  const java = spawn("java", [...flags, "-cp", classPath, "CaptureChanges", JSON.stringify(configs)]);
  const exited = once(java, "exit");
  const records = new Map(configs.map((config): [string, PrintedRecord[]] => [config["name"]!, []]));
  const schemas = new Map<string, Schema>();
  let failure: string | null = null;
  let log = "";
  java.stderr.on("data", (text: Buffer) => (log = (log + String(text)).slice(-20_000)));
  createInterface({ input: java.stdout }).on("line", (text) => {
    const line = JSON.parse(text) as Line;
    if ("error" in line) return void (failure = `${line.name}: ${line.error}`);
    const printed = ({ schema, schemaId, value }: Part): Printed => {
      if (schema !== undefined) schemas.set(`${line.name} ${schemaId}`, schema);
      return { schema: schemas.get(`${line.name} ${schemaId}`) ?? null, value };
    };
    records.get(line.name)!.push({
      topic: line.topic,
      key: printed(line.key),
      value: printed(line.value),
      headers: line.headers.map(([name, part]) => [name, printed(part)]),
    });
  });
  return {
    records,
    check() {
      if (failure !== null || java.exitCode !== null) throw new Error(`Debezium failed: ${failure}\n${log}`);
    },
    async [Symbol.asyncDispose]() {
      java.kill("SIGKILL");
      await exited;
    },
  };
}
