/** Decides when the pipeline is polled (PL1). */
import type { PipelineSnapshot, ServiceReport } from "@vitrine/api";
import { waitAtMost } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { PipelineReader, type ReaderOptions } from "./pipeline-reader.ts";
import { EMPTY_PIPELINE, type PipelineSource } from "./pipeline-source.ts";
import { visiblePipeline } from "./visible-pipeline.ts";

const POLL_INTERVAL_MS = 2_000;
/** Slower reads continue, and appear in a later snapshot. */
const BACKGROUND_WAIT_MS = 1_000;
const REQUEST_WAIT_MS = 3_000;

export class PipelineMonitor implements PipelineSource {
  readonly #options: ReaderOptions;
  readonly #reader: PipelineReader | null;
  readonly #isGateway: boolean;
  #snapshot = EMPTY_PIPELINE;
  #polledMs = -Infinity;
  #polling: Promise<void> | null = null;
  #timer: NodeJS.Timeout | undefined;

  /** `engine` is null if the server has no credentials, so that each caller's own engine must read. */
  constructor(engine: Engine | null, options: ReaderOptions & { readonly isGateway: boolean }) {
    this.#options = options;
    this.#isGateway = options.isGateway;
    this.#reader = engine && new PipelineReader(engine, options);
    options.closing.addEventListener("abort", () => clearInterval(this.#timer));
  }

  startPolling(): void {
    const reader = this.#reader;
    if (reader !== null && this.#isGateway)
      this.#timer ??= setInterval(() => void this.#poll(reader), POLL_INTERVAL_MS).unref();
  }

  async read(engine: Engine): Promise<PipelineSnapshot> {
    if (this.#reader === null) return visiblePipeline(engine.visibility, await this.#readOnce(engine));
    const isPolled = this.#timer !== undefined && this.#snapshot.atMs > 0;
    if (!isPolled && performance.now() - this.#polledMs >= POLL_INTERVAL_MS) await this.#poll(this.#reader);
    return visiblePipeline(engine.visibility, this.#snapshot);
  }

  errorsOf(service: ServiceReport["name"]): NonNullable<ServiceReport["errors"]> {
    return this.#reader?.respondingServices().find(({ name }) => name === service)?.errors ?? [];
  }

  async #readOnce(engine: Engine): Promise<PipelineSnapshot> {
    const done = new AbortController();
    const reader = new PipelineReader(engine, { ...this.#options, closing: done.signal });
    return this.#take(reader).finally(() => done.abort());
  }

  async #take(reader: PipelineReader): Promise<PipelineSnapshot> {
    const isBackground = this.#timer !== undefined;
    await waitAtMost(isBackground ? BACKGROUND_WAIT_MS : REQUEST_WAIT_MS, reader.poll());
    // Without regular polls, the previous value of a failed read may be of any age.
    return reader.snapshot(isBackground ? performance.now() : Infinity);
  }

  #poll(reader: PipelineReader): Promise<void> {
    return (this.#polling ??= this.#take(reader)
      .then((snapshot) => {
        this.#snapshot = snapshot;
        this.#polledMs = performance.now();
      })
      .catch((error: unknown) => this.#options.errors.take("callback", "polling the pipeline's state", error))
      .finally(() => (this.#polling = null)));
  }
}
