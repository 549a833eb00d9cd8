/** The stateful services that a principal's requests share. Different principals share none of them. */
import { type Principal, principalText, seededRandom } from "@vitrine/core";
import type { Cluster } from "@vitrine/engine";
import { Producer, TransactionalProducers } from "@vitrine/kafka-client";
import { CommittedTimes } from "@vitrine/operations";
import { MemberSessions } from "./groups/member-sessions.ts";
import type { HttpApiOptions, HttpContext, RequestContext } from "./options.ts";
import { TopicMaker } from "./produce/auto-create.ts";
import { Reassignments } from "./reassignments/reassignments.ts";

export interface Services {
  readonly producer: Producer;
  readonly transactionalProducers: TransactionalProducers;
  readonly topics: TopicMaker;
  readonly times: CommittedTimes;
  readonly sessions: MemberSessions;
  readonly reassignments: Reassignments;
  readonly schemas: RequestContext["schemas"];
}

export class PrincipalServices {
  readonly #held = new Map<string, Services>();
  readonly #cluster: Cluster;
  readonly #context: HttpContext;
  readonly #schemas: HttpApiOptions["schemas"];

  constructor(cluster: Cluster, context: HttpContext, schemas: HttpApiOptions["schemas"]) {
    this.#cluster = cluster;
    this.#context = context;
    this.#schemas = schemas;
  }

  of(principal: Principal): Services {
    const key = principalText(principal);
    const services = this.#held.get(key) ?? this.#create(principal);
    this.#held.set(key, services);
    return services;
  }

  all(): Services[] {
    return [...this.#held.values()];
  }

  #create(principal: Principal): Services {
    const { limits, members, closing } = this.#context;
    const schemas = this.#schemas;
    // No actor: the services outlive the request that first needs them.
    const engine = this.#cluster.engineFor({ principal });
    // The sticky partitioner only spreads load, so its seed need not be secret.
    const random = seededRandom(Math.floor(Math.random() * 0x1_0000_0000));
    return {
      producer: new Producer({ engine, queueBytesMax: limits.produceQueueBytes, random }),
      transactionalProducers: new TransactionalProducers(engine),
      topics: new TopicMaker(engine),
      times: new CommittedTimes(engine),
      sessions: new MemberSessions(engine, members),
      reassignments: new Reassignments(engine, closing),
      schemas: schemas === undefined ? null : () => schemas(principal),
    };
  }
}
