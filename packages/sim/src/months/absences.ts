/** The faults of the `months` profile: long absences, one at a time, and restarts and reassignments around them. */
import { ApiKey, newElectLeadersRequest } from "@vitrine/protocol";
import { reassign, request } from "../clients/client-requests.ts";
import type { SimNode } from "../cluster/sim-node.ts";
import type { BlockingClient, MonthsPorts } from "./blocking-client.ts";

export class Absences {
  readonly #ports: MonthsPorts;
  readonly #client: BlockingClient;
  /** The assignments that give the absent broker its replicas back, just before it returns. */
  readonly #readded = new Map<string, readonly number[]>();
  #away: SimNode | null = null;

  constructor(ports: MonthsPorts, client: BlockingClient) {
    this.#ports = ports;
    this.#client = client;
  }

  get isBrokerAway(): boolean {
    return this.#away !== null;
  }

  /** An isolated broker continues to compact and expire by its own clock. */
  leave(): void {
    const { rng, world } = this.#ports;
    const node = rng.pick(world.cluster.brokers);
    const how = rng.pick(["down", "down", "down", "down", "isolated", "paused"]);
    this.#away = node;
    this.#ports.trace(`${node.id} is ${how} for days`);
    if (how === "down") node.crash();
    else if (how === "paused") node.pause();
    else world.cluster.isolate(node, true);
  }

  /** The absent broker returns, and becomes the leader of all its partitions. */
  comeBack(): void {
    const { world } = this.#ports;
    const node = this.#away!;
    for (const [topic, replicas] of this.#readded) this.#assign(topic, replicas);
    this.#readded.clear();
    this.#away = null;
    this.#ports.trace(`${node.id} returns`);
    world.cluster.net.healAll();
    node.resume();
    if (!node.isUp) node.start();
    this.#client.eventually(() => this.findUnrecovered());
    const hosted = () => [...world.partitions()].filter(({ partition }) => partition.replicas.includes(node.id));
    for (const { name, partition } of hosted())
      this.#assign(name, [node.id, ...partition.replicas.filter((id) => id !== node.id)]);
    const elect = request(ApiKey.ElectLeaders, newElectLeadersRequest({ topicPartitions: null, timeoutMs: 1_000 }));
    this.#client.eventually(() => {
      if (hosted().every(({ partition }) => partition.leader === node.id)) return null;
      this.#client.send(node.id, elect);
      return `liveness: broker ${node.id} is not elected as the preferred leader`;
    });
  }

  /** Crashes and restarts a broker during the next requests, so that it loses what it knew only in memory. */
  restartSoon(): void {
    const { rng, time } = this.#ports;
    const node = rng.pick(this.#present());
    time.after(rng.between(0, 10), () => {
      this.#ports.trace(`${node.id} restarts`);
      node.crash();
      time.after(rng.between(5, 50), () => node.start());
    });
  }

  /** Moves a partition to two or three of the present brokers. An absent broker may thereby lose its replica. */
  reassign(): void {
    const { rng, world } = this.#ports;
    const { name } = rng.pick([...world.partitions()]);
    const candidates = this.#present().map(({ id }) => id);
    const length = Math.min(3, candidates.length);
    const replicas = Array.from({ length }, () => candidates.splice(rng.below(candidates.length), 1)[0]!);
    this.#assign(name, replicas);
    // Assigned again, the absent broker returns with a log from before a time in which the cluster did not wait for it.
    if (!this.#away || (length === 3 && rng.percent(50))) return;
    this.#readded.set(name, [...replicas.slice(0, 2), this.#away.id]);
  }

  /** Describes a partition whose ISR is not exactly its present replicas. */
  findUnrecovered(): string | null {
    const { world } = this.#ports;
    for (const { id, broker } of this.#present())
      if (!broker?.isReady || world.newest?.brokers.get(id)?.epoch !== broker.brokerEpoch)
        return `liveness: broker ${id} has not recovered`;
    for (const { name, partition } of world.partitions()) {
      const { replicas, isr, leader, addingReplicas, removingReplicas } = partition;
      if (leader < 0 || replicas.some((id) => isr.includes(id) === (id === this.#away?.id)))
        return `liveness: ${name} has leader ${leader} and the ISR ${isr.join()} of ${replicas.join()}`;
      if (addingReplicas.length + removingReplicas.length > 0) return `liveness: ${name} is still being reassigned`;
    }
    return null;
  }

  #present(): SimNode[] {
    return this.#ports.world.cluster.brokers.filter((node) => node !== this.#away);
  }

  /** Returns once the controller has accepted the assignment. */
  #assign(topic: string, replicas: readonly number[]): void {
    this.#ports.trace(`${topic} is reassigned to ${replicas.join()}`);
    const isAssigned = () => {
      const partition = this.#client.partitionOf(topic)!;
      return partition.replicas.filter((id) => !partition.removingReplicas.includes(id)).join() === replicas.join();
    };
    this.#client.eventually(() => {
      if (!isAssigned()) this.#client.send(this.#ports.rng.pick(this.#present()).id, reassign(topic, 0, replicas));
      return isAssigned() ? null : `liveness: ${topic} cannot be reassigned to ${replicas.join()}`;
    });
  }
}
