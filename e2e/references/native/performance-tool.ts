/** The C load generators. Without a C compiler, the caller gets the reason instead. */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LIBRDKAFKA_SOURCES, linkWithLibrdkafka, type NativeTool } from "./librdkafka.ts";

/** librdkafka's own `rdkafka_performance`. */
export function performanceTool(log: (line: string) => void, { withTls = false } = {}): Promise<NativeTool> {
  const source = join(LIBRDKAFKA_SOURCES, "examples", "rdkafka_performance.c");
  return linkWithLibrdkafka({ name: "rdkafka_performance", source, withTls }, log);
}

/** paced-producer.c. The executable's name has a hash of the source, so that an edit rebuilds it. */
export function pacedProducerTool(log: (line: string) => void): Promise<NativeTool> {
  const source = join(import.meta.dirname, "paced-producer.c");
  const name = `paced-producer-${hash("sha256", readFileSync(source)).slice(0, 12)}`;
  return linkWithLibrdkafka({ name, source, withTls: false }, log);
}
