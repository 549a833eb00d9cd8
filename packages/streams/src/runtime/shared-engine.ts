/** Lets Vitrine's own servers run an application on their engine. It is not part of the published API. */
import type { Engine } from "@vitrine/kafka-client/engine";
import type { StreamsConfig } from "../api/config.ts";
import type { Upstream } from "../watermarks/flow-graph.ts";

const engines = new WeakMap<StreamsConfig, Engine>();
const upstreams = new WeakMap<StreamsConfig, Upstream | undefined>();

/** A `KafkaStreams` that is created with the returned object uses this engine, and does not close it. */
export function configOnEngine(
  engine: Engine,
  config: Omit<StreamsConfig, "bootstrapServers">,
  upstream?: Upstream,
): StreamsConfig {
  const complete = { ...config, bootstrapServers: "unused" };
  engines.set(complete, engine);
  upstreams.set(complete, upstream);
  return complete;
}

export function sharedEngineOf(config: StreamsConfig): Engine | undefined {
  return engines.get(config);
}

export function upstreamOf(config: StreamsConfig): Upstream | undefined {
  return upstreams.get(config);
}
