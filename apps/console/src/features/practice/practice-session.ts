/** A topic's practice clients. While a flow or a consumer runs, they stay alive without their controls. */
import { toast } from "sonner";
import { PracticeConsumers } from "./practice-consumers.ts";
import { PracticeProducer } from "./practice-producer.ts";
import { runningPractice } from "./running-practice.ts";

let running: PracticeSession | null = null;

export class PracticeSession {
  readonly producer: PracticeProducer;
  readonly consumers: PracticeConsumers;
  readonly #topic: string;
  #isShown = false;

  /** The session that is running on the topic, or else a new one. */
  static of(topic: string): PracticeSession {
    return running !== null && running.#topic === topic ? running : new PracticeSession(topic);
  }

  private constructor(topic: string) {
    this.#topic = topic;
    this.producer = new PracticeProducer(topic);
    this.consumers = new PracticeConsumers(topic);
    this.producer.store.subscribe(({ isFlowing, flow }, before) => {
      if (isFlowing === before.isFlowing) return;
      if (!isFlowing) this.#reportStop(flow?.error?.text);
      this.#publish();
    });
    this.consumers.store.subscribe(({ error }, before) => {
      if (error !== before.error) this.#reportStop(error ?? undefined);
      this.#publish();
    });
  }

  setShown(isShown: boolean): void {
    this.#isShown = isShown;
    this.#publish();
  }

  readonly #stop = () => {
    this.producer.stopFlow();
    this.consumers.stop();
  };

  #reportStop(error: string | undefined): void {
    if (error !== undefined && !this.#isShown)
      toast.error(`A practice client of ${this.#topic} has stopped`, { description: error });
  }

  #publish(): void {
    const { isFlowing } = this.producer.store.getState();
    const consumerCount = this.consumers.store.getState().consumers.length;
    const isRunning = isFlowing || consumerCount > 0;
    if (!isRunning && running !== this) return;
    running = isRunning ? this : null;
    const state = { topic: this.#topic, isFlowing, consumerCount, isShown: this.#isShown, stop: this.#stop };
    runningPractice.setState(isRunning ? state : null, true);
  }
}
