/** Injects faults: into workers by pid, and into brokers through the target. */
import { coordinatorOf, partitionsKnownAt } from "../../references/clients/kafka-requests.ts";
import { untilInSync } from "../../references/clients/partition-requests.ts";
import type { Target } from "../../references/clients/target.ts";
import type { Fault } from "./faults.ts";
import type { Slot } from "./slot.ts";

export class FaultInjector {
  readonly counts = new Map<Fault["kind"], number>();
  readonly #target: Target;
  readonly #slots: readonly Slot[];
  readonly #log: (line: string) => void;
  /** The broker fault in progress. The next one waits for its recovery, so that partitions stay at min ISR. */
  #broker = Promise.resolve();
  readonly #held = new Set<Promise<void>>();

  constructor(target: Target, slots: readonly Slot[], log: (line: string) => void) {
    this.#target = target;
    this.#slots = slots;
    this.#log = log;
  }

  /** Resolves once the fault has started. */
  async begin(fault: Fault): Promise<void> {
    const slot = this.#slots[fault.pick % this.#slots.length]!;
    switch (fault.kind) {
      case "kill worker":
        slot.kill();
        break;
      case "freeze worker":
        this.#hold(slot.freeze(fault.forMs));
        break;
      case "replace worker":
        this.#hold(slot.replace());
        break;
      default:
        await this.#broker;
        await this.#killBroker(await this.#victim(fault, slot), fault, slot);
        return;
    }
    this.#count(fault.kind, slot.name);
  }

  /** Resolves when all workers have resumed and all brokers are in sync. */
  async settled(): Promise<void> {
    await Promise.all(this.#held);
    await this.#broker;
  }

  #hold(fault: Promise<void>): void {
    this.#held.add(fault);
    void fault.finally(() => this.#held.delete(fault));
  }

  #count(kind: Fault["kind"], what: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    this.#log(`${kind}: ${what}`);
  }

  async #victim({ kind, pick }: Fault, { job }: Slot): Promise<number> {
    const address = this.#target.addressOf(this.#target.brokerIds[0]!);
    if (kind === "kill transaction coordinator") return coordinatorOf(address, job.transactionalId, "transaction");
    if (kind === "kill group coordinator") return coordinatorOf(address, job.group);
    const partitions = (await partitionsKnownAt(address)).filter(({ topic }) => topic === job.output);
    const { leaderId, replicaNodes } = partitions[pick % partitions.length]!;
    return kind === "kill leader" ? leaderId : replicaNodes.find((id) => id !== leaderId)!;
  }

  async #killBroker(brokerId: number, fault: Fault, slot: Slot): Promise<void> {
    await this.#target.killBroker(brokerId);
    this.#count(fault.kind, `broker ${brokerId}, of ${slot.name}`);
    const back = async () => {
      await new Promise((resolve) => setTimeout(resolve, fault.forMs));
      await this.#target.restartBroker(brokerId);
      await untilInSync(this.#target);
    };
    this.#broker = back();
    // Prevents an unhandled rejection. The error surfaces when the promise is next awaited.
    this.#broker.catch(() => {});
  }
}
