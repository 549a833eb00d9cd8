/** The admin client. It keeps no state, so one can be created for every request. */
import type { Engine, TopicInfo } from "@vitrine/engine";
import { createPartitions } from "../create-partitions.ts";
import { createTopic, type TopicSpec } from "../create-topic.ts";
import { deleteTopic } from "../delete-topic.ts";
import { ensureTopic } from "../ensure-topic.ts";

export class Admin {
  readonly engine: Engine;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  createTopic(spec: TopicSpec, validateOnly = false): Promise<boolean> {
    return createTopic(this.engine, spec, validateOnly);
  }

  ensureTopic(spec: TopicSpec): Promise<TopicInfo> {
    return ensureTopic(this.engine, spec);
  }

  deleteTopic(name: string): Promise<boolean> {
    return deleteTopic(this.engine, name);
  }

  createPartitions(name: string, count: number, validateOnly = false): Promise<void> {
    return createPartitions(this.engine, name, count, validateOnly);
  }
}
