/** The stateful services that a principal's requests share. Different principals share none of them. */
import { principalKey } from "@vitrine/core";
import { type Caller, type Cluster, type Engine, settingsEngine } from "@vitrine/kafka-client/engine";
import { KeyStates, Admin, BufferBudget, Producer } from "@vitrine/kafka-client";
import { GroupTimes, KnownRuns, Reassignments } from "@vitrine/operations";
import { Queues } from "@vitrine/queues";
import { ConditionalWriter } from "../writing/conditions/conditional-writer.ts";
import { MemberSessions } from "../groups/member-sessions.ts";
import type { HttpApiOptions, HttpContext } from "../options.ts";
import { TopicAutoCreator } from "../writing/produce/auto-create.ts";
import { CleanupPolicy } from "../writing/placement/cleanup-policy.ts";
import { type SchemasOfTopic, schemasOfTopic } from "../schemas/topic-schemas.ts";
import { ProducerPool } from "../writing/transactions/producer-pool.ts";

export interface Services {
  /** Has no actor, because the services outlive the request that first needs them. */
  readonly engine: Engine;
  /** Reads what applies to a write, but the caller may lack the permission to read. */
  readonly settingsEngine: Engine;
  readonly producer: Producer;
  readonly conditionalWriter: ConditionalWriter;
  readonly transactionalProducers: ProducerPool;
  readonly topics: TopicAutoCreator;
  readonly cleanupPolicy: CleanupPolicy;
  readonly schemasOf: SchemasOfTopic;
  readonly keyStates: KeyStates;
  readonly times: GroupTimes;
  readonly runs: KnownRuns;
  readonly sessions: MemberSessions;
  readonly queues: Queues;
  readonly reassignments: Reassignments;
}

type ProcessLimits = Pick<HttpContext, "limits" | "members" | "closing" | "hold">;

const PRINCIPALS_MAX = 1_000;
const IDLE_MS = 10 * 60_000;
const REUSE_MS = 1_000;

/**
 * Creates services on first use, and evicts them when idle or least recently used. A request in progress keeps using
 * evicted services, and they hold no timer or listener afterwards, so they need no closing. Services with group members
 * or share sessions stay; both have process-wide limits of their own.
 */
export class PrincipalServices {
  /** One limit for the producers of all principals. */
  readonly produceBudget: BufferBudget;
  /** Does not check subject permissions; routes use `request.context.schemas`, which does. */
  readonly schemas: HttpApiOptions["schemas"];
  /** Least recently used first. */
  readonly #entries = new Map<string, { readonly services: Services; readonly usedMs: number }>();
  readonly #cluster: Cluster;
  readonly #context: ProcessLimits;
  #last: { readonly principal: Caller["principal"]; readonly services: Services; readonly usedMs: number } | null =
    null;

  constructor(cluster: Cluster, context: ProcessLimits, schemas: HttpApiOptions["schemas"]) {
    this.produceBudget = new BufferBudget(context.limits.produceQueueBytes);
    this.#cluster = cluster;
    this.#context = context;
    this.schemas = schemas;
  }

  of(caller: Caller, nowMs = performance.now()): Services {
    // Consecutive requests mostly come from one principal, whose entry is the most recently used already.
    if (this.#last?.principal === caller.principal && nowMs - this.#last.usedMs < REUSE_MS) return this.#last.services;
    const key = principalKey(caller.principal);
    const services = this.#entries.get(key)?.services ?? this.#create(caller);
    this.#entries.delete(key);
    this.#evict(nowMs);
    this.#entries.set(key, { services, usedMs: nowMs });
    this.#last = { principal: caller.principal, services, usedMs: nowMs };
    return services;
  }

  all(): Services[] {
    return Array.from(this.#entries.values(), ({ services }) => services);
  }

  #evict(nowMs: number): void {
    for (const [key, { services, usedMs }] of this.#entries) {
      if (this.#entries.size < PRINCIPALS_MAX && nowMs - usedMs < IDLE_MS) return;
      if (services.sessions.isEmpty && !services.queues.hasSessions) this.#entries.delete(key);
    }
  }

  /** The visitors of a page share the services, which must not act as the first of them. */
  #create({ principal: { visitorId: _visitorId, ...principal }, visibility }: Caller): Services {
    const { members, closing, hold } = this.#context;
    const engine = this.#cluster.engineFor({ principal, visibility });
    // A transient rejection is reported, because the HTTP client decides whether to retry.
    const producerOptions = { budget: this.produceBudget, shouldRetry: () => false };
    const settings = settingsEngine(this.#cluster, engine);
    const cleanupPolicy = new CleanupPolicy(settings);
    const producer = new Producer(engine, producerOptions);
    return {
      engine,
      settingsEngine: settings,
      producer,
      conditionalWriter: new ConditionalWriter(engine, cleanupPolicy, producer),
      transactionalProducers: new ProducerPool(
        (transactionalId) => new Producer(engine, { ...producerOptions, transactionalId }),
        principal,
      ),
      topics: new TopicAutoCreator(engine, settings, hold),
      cleanupPolicy,
      schemasOf: schemasOfTopic(settings, this.schemas, principal),
      keyStates: new KeyStates(settings),
      times: new GroupTimes(engine),
      runs: new KnownRuns(),
      sessions: new MemberSessions(engine, () => members.take(principal)),
      queues: new Queues(engine),
      reassignments: new Reassignments(new Admin(engine), closing),
    };
  }
}
