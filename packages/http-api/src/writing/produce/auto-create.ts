/**
 * Creates topics on first write if auto.create.topics.enable is set. The controller creates the topic and supplies the
 * error message if it cannot.
 */
import { kafkaProblem, problemOf, rejectAs, throwProblem } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { isInternalTopic } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, checkName, FRESHNESS_MS, hiddenTopic, KafkaError, sleep, untilMetadata } from "@vitrine/kafka-client";
import { type ClientHold, requireWritable } from "../../access/client-hold.ts";

const CREATE_TIMEOUT_MS = 2_000;
/** How long to wait for a new topic to appear in the local metadata before retrying the creation. */
const METADATA_WAIT_MS = 1_000;
const PAUSE_MS = 100;

type Configs = Readonly<Record<string, string>>;

export class TopicAutoCreator {
  readonly #engine: Engine;
  readonly #settings: Engine;
  readonly #hold: ClientHold | undefined;
  /** Creations in progress, bounded by the requests in flight. */
  readonly #creations = new Map<string, Promise<boolean>>();

  /** `settings` reads the broker config, which a producer is usually not authorized to describe. */
  constructor(engine: Engine, settings = engine, hold?: ClientHold) {
    this.#engine = engine;
    this.#settings = settings;
    this.#hold = hold;
  }

  /** The topic, if it exists and clients may write to it. */
  existing(name: string): TopicInfo | undefined {
    return isInternalTopic(name) ? undefined : this.#engine.topic(name);
  }

  /**
   * Creates the topic if necessary. Fails with the controller's reason, with 404 if creation is disabled, or with 503
   * after `timeoutMs`. `caller` sends the request, so that the audit log names it. `configs` apply only to a new topic.
   */
  async topicFor(name: string, timeoutMs: number, caller = this.#engine, configs: Configs = {}): Promise<TopicInfo> {
    const engine = this.#engine;
    const known = engine.topic(name);
    if (known === undefined) checkName(name);
    if (isInternalTopic(name))
      rejectAs("TOPIC_AUTHORIZATION_FAILED", `${name} is an internal topic; clients cannot produce to it`, {
        topic: name,
      });
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const topic = engine.topic(name);
      if (topic !== undefined) return topic;
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) throwProblem(this.#timeoutProblem(name, timeoutMs));
      if (this.#hold?.blocks(name, true)) {
        await requireWritable(this.#hold, name, leftMs);
        continue;
      }
      const creation = this.#creations.getOrInsertComputed(name, () =>
        this.#create(name, Math.min(CREATE_TIMEOUT_MS, leftMs), caller, configs).finally(() =>
          this.#creations.delete(name),
        ),
      );
      const isCreated = await creation;
      const until = Math.min(deadline, performance.now() + METADATA_WAIT_MS);
      if (isCreated) await untilMetadata(engine, () => engine.topic(name) !== undefined, until, [name]);
      else await sleep(Math.min(PAUSE_MS, deadline - performance.now()), undefined, engine);
    }
  }

  /** Returns whether the topic exists now. Fails if a retry cannot succeed. */
  async #create(name: string, timeoutMs: number, caller: Engine, configs: Configs): Promise<boolean> {
    const engine = this.#engine;
    const hidden = await hiddenTopic(engine, name);
    if (hidden !== null) throwProblem(problemOf(hidden));
    const setting = "auto.create.topics.enable";
    if ((await new Admin(this.#settings).brokerConfigs([setting])).get(setting)?.value === "false") {
      // Another client may have just created it.
      if (await untilMetadata(engine, () => engine.topic(name) !== undefined, performance.now() + FRESHNESS_MS, [name]))
        return true;
      rejectAs(
        "UNKNOWN_TOPIC_OR_PARTITION",
        `topic ${name} does not exist and is not created automatically because ${setting} is false`,
        { topic: name, retriable: false, hint: `curl -X PUT .../topics/${name} creates it` },
      );
    }
    return new Admin(caller).autoCreateTopic(name, timeoutMs, configs).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error;
      const required = { operation: "CREATE", resource_type: "TOPIC", resource_name: name };
      if (error.failure.error === "TOPIC_AUTHORIZATION_FAILED") {
        const problem = problemOf(error.failure);
        const hint = `create topic ${name} first, as a URL token requires; otherwise ${String(problem.hint)}`;
        throwProblem({ ...problem, required, hint });
      }
      if (error.failure.error !== "INVALID_REPLICATION_FACTOR") throw error;
      // The producer chose no replication factor, so the cause is that brokers are missing, which may be temporary.
      return throwProblem({ ...problemOf(error.failure), status: 503, retriable: true });
    });
  }

  #timeoutProblem(name: string, timeoutMs: number): Problem {
    const engine = this.#engine;
    const reason = engine.hasQuorum()
      ? `the controller did not create it within ${timeoutMs} ms`
      : "the controller quorum is lost until a majority of the controllers is available";
    return kafkaProblem("LEADER_NOT_AVAILABLE", `topic ${name} does not exist and cannot be created: ${reason}`, {
      topic: name,
      quorum: engine.hasQuorum(),
    });
  }
}
