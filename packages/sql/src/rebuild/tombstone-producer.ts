import { Producer } from "@vitrine/kafka-client";
import type { ApplicationHost } from "../server/query-application.ts";

/** One for each query, so that a server that begins to write tombstones fences the others (XB8). */
export function tombstoneProducer({ engine, serviceId }: ApplicationHost, queryId: string): Producer {
  return new Producer(engine, { transactionalId: `_vitrine-sql-${serviceId}-rebuild-${queryId}` });
}
