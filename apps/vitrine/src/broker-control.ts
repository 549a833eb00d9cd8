/** The process actions of `startVitrine()`. */
import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type { Send } from "./fault-injection.ts";

/** With one broker, killing, stopping and freezing are outages. Isolating and scaling need `brokers` above 1. */
export interface BrokerControl {
  /** The id of the partition's leader. After a failure, it waits up to 30 s until a running broker has taken over. */
  leaderOf(topic: string, partition?: number): Promise<number>;
  /** Makes an in-sync replica the leader, by default the next one, and resolves with its id. */
  moveLeader(topic: string, partition?: number, brokerId?: number): Promise<number>;
  /** Ends the broker's process with SIGKILL. */
  kill(brokerId: number): Promise<void>;
  /** A controlled shutdown, which moves the broker's leaderships first. */
  stopBroker(brokerId: number): Promise<void>;
  /** Starts the broker, after stopping it if it is running. Waits until it is ready, unless there is no quorum. */
  restart(brokerId: number): Promise<void>;
  /** Suspends the process with SIGSTOP. Its connections stay open. */
  freeze(brokerId: number): Promise<void>;
  unfreeze(brokerId: number): Promise<void>;
  /** Disconnects the broker from the other nodes, but not from its clients. */
  isolate(brokerId: number): Promise<void>;
  rejoin(brokerId: number): Promise<void>;
  /** Starts another broker, and resolves with its id. It has no replicas of existing topics until `balance()`. */
  addBroker(): Promise<number>;
  /** Spreads replicas and leaders evenly across the brokers, and waits for the moves. */
  balance(options?: MoveOptions): Promise<void>;
  /** Moves all replicas off a broker that is not a voter, unregisters it and ends its process. */
  removeBroker(brokerId: number, options?: MoveOptions): Promise<void>;
}

interface MoveOptions {
  /** Bytes per second that each broker may copy. Default: no limit. */
  readonly throttle?: number;
  /** The promise then rejects, and the moves continue. Default: 120,000. */
  readonly timeoutMs?: number;
}

interface TopicReply {
  readonly partitions: readonly { readonly leader: number | null }[];
}
interface ClusterReply {
  readonly processes: readonly { readonly id: number; readonly state: string }[];
}

const LEADER_TIMEOUT_MS = 30_000;
const MOVE_TIMEOUT_MS = 120_000;
const POLL_MS = 50;

export function brokerControl(send: Send): BrokerControl {
  const action = (verb: string) => async (brokerId: number) => {
    await send(`Vitrine could not ${verb} broker ${brokerId}`, "POST", `/v1/brokers/${brokerId}/${verb}`);
  };
  return {
    async leaderOf(topic, partition = 0) {
      const failure = `Vitrine could not find the leader of ${topic}-${partition}`;
      const deadlineMs = performance.now() + LEADER_TIMEOUT_MS;
      do {
        const { partitions } = await send<TopicReply>(failure, "GET", `/v1/topics/${encodeURIComponent(topic)}`);
        const leader = partitions[partition]?.leader;
        if (leader === undefined) throw new Error(`${failure}: its last partition is ${partitions.length - 1}`);
        // The metadata names a failed broker until the controller has noticed.
        const { processes } = await send<ClusterReply>(failure, "GET", "/v1/cluster");
        if (processes.some(({ id, state }) => id === leader && state === "running")) return leader!;
        await sleep(POLL_MS);
      } while (performance.now() < deadlineMs);
      throw new Error(`${failure}: no running broker took over within ${LEADER_TIMEOUT_MS} ms; restart a replica`);
    },
    async moveLeader(topic, partition = 0, brokerId) {
      const query = brokerId === undefined ? "" : `?broker=${brokerId}`;
      const path = `/v1/topics/${encodeURIComponent(topic)}/partitions/${partition}/leader${query}`;
      return (await send<{ leader: number }>("Vitrine could not move the leader", "POST", path)).leader;
    },
    addBroker: async () => (await send<{ id: number }>("Vitrine could not add a broker", "POST", "/v1/brokers")).id,
    async balance({ throttle, timeoutMs } = {}) {
      const [failure, path] = ["Vitrine could not balance the brokers", "/v1/reassignments"];
      await send(failure, "POST", path, { spread: true, throttle });
      const isDone = async () => (await send<{ partitions: number }>(failure, "GET", path)).partitions === 0;
      await untilMoved(failure, isDone, timeoutMs);
      await send(failure, "POST", "/v1/elections");
    },
    async removeBroker(brokerId, { throttle, timeoutMs } = {}) {
      const [failure, path] = [`Vitrine could not remove broker ${brokerId}`, `/v1/brokers/${brokerId}`];
      if ((await send<{ voter: boolean }>(failure, "GET", `${path}/drain`)).voter)
        throw new Error(`${failure}: it is a voter, and the voters are fixed; remove one from addBroker()`);
      await send(failure, "DELETE", `${path}?dry_run=1`);
      await send(failure, "PUT", `${path}/drain`, { throttle });
      const isDone = async () => (await send<{ state: string }>(failure, "GET", `${path}/drain`)).state !== "draining";
      await untilMoved(failure, isDone, timeoutMs);
      await send(failure, "DELETE", path);
    },
    kill: action("kill"),
    stopBroker: action("stop"),
    restart: action("restart"),
    freeze: action("freeze"),
    unfreeze: action("unfreeze"),
    isolate: action("isolate"),
    rejoin: action("rejoin"),
  };
}

async function untilMoved(failure: string, isDone: () => Promise<boolean>, timeoutMs = MOVE_TIMEOUT_MS): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  // A test may kill the active controller during the moves.
  const orRetry = (error: { status?: number }) =>
    [503, 504].includes(error.status ?? 0) ? false : Promise.reject(error);
  while (!(await isDone().catch(orRetry))) {
    if (performance.now() > deadlineMs)
      throw new Error(`${failure}: replicas still move after ${timeoutMs} ms; restart brokers, or raise timeoutMs`);
    await sleep(POLL_MS);
  }
}
