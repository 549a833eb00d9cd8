/** How the problem list and the data-flow graph get the state of the pipeline. */
import type { PipelineSnapshot, ServiceReport } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";

export interface PipelineSource {
  /** Unfiltered: the live tables apply each viewer's ACLs. */
  errorsOf(service: ServiceReport["name"]): NonNullable<ServiceReport["errors"]>;
  /** Makes a gateway poll in the background until it closes. */
  startPolling(): void;
  /** What the engine's caller may see. It polls first if there is no recent snapshot. */
  read(engine: Engine): Promise<PipelineSnapshot>;
}

export const EMPTY_PIPELINE: PipelineSnapshot = {
  atMs: 0,
  services: [],
  connectors: [],
  queries: [],
  applications: [],
  queues: [],
  gaps: [],
};
