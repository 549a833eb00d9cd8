/** The shared setup of the client tests: a cluster and every client that can run on this machine. */
import { reportSkipped } from "../../fixtures/system/prerequisite.ts";
import type { ClientAgent, Operations } from "./agent.ts";
import { untilKnown } from "./kafka-requests.ts";
import { type Client, type ClientName, findClients } from "./available.ts";
import { checkSent } from "./sent-requests.ts";
import { startTarget, type Target } from "./target.ts";

const { clients, missing } = await findClients();

/** A test file that uses this list also calls `reportMissingClients`. */
export const CLIENTS = clients;
/** kcat has no admin API, and kafka-javascript cannot alter configs or add partitions. */
export const ADMIN_CLIENTS = CLIENTS.filter(({ name }) => name !== "kcat" && name !== "kafka-javascript");

/** Reports one skipped test for each client that cannot run here, out of `names` or all. */
export function reportMissingClients(names?: readonly ClientName[]): void {
  for (const { name, reason } of missing) if (names?.includes(name) ?? true) reportSkipped(`client ${name}`, reason);
}

export class ClientHarness {
  readonly target: Target;
  readonly #agents = new Map<ClientName, ClientAgent>();
  readonly #all: ClientAgent[] = [];
  readonly #clients = new Set(CLIENTS);
  readonly #testFile: string;

  private constructor(target: Target, testFile: string) {
    this.target = target;
    this.#testFile = testFile;
  }

  /** `testFile` selects the section of sent-requests.json to compare with. */
  static async start(testFile: string): Promise<ClientHarness> {
    return new ClientHarness(await startTarget(), testFile);
  }

  /** The client's shared agent, for operations outside a group. */
  agent(client: Client): ClientAgent {
    return this.#agents.getOrInsertComputed(client.name, () => this.another(client));
  }

  /** The client's shared agent, or that of kafkajs if the client lacks an admin API. */
  admin(client: Client): ClientAgent {
    return this.agent(ADMIN_CLIENTS.includes(client) ? client : CLIENTS[0]!);
  }

  /** Creates a topic with the client, and waits until it is in every broker's metadata. */
  async createTopic(client: Client, settings: Operations["createTopic"][0]): Promise<void> {
    await this.admin(client).call("createTopic", settings);
    const addresses = this.target.brokerIds.map((id) => this.target.addressOf(id));
    await untilKnown(addresses, settings.topic, settings.partitions);
  }

  /** Starts an additional agent. */
  another(client: Client): ClientAgent {
    const agent = client.start(this.target.bootstrapServers);
    this.#all.push(agent);
    this.#clients.add(client);
    return agent;
  }

  /** Stops the agents and the cluster. Throws if a client sent a request that sent-requests.json lacks. */
  async stop(): Promise<void> {
    await Promise.all(this.#all.map((agent) => agent.kill()));
    await this.target.stop();
    if (this.target.name === "vitrine") checkSent(this.#testFile, this.target.served, [...this.#clients]);
  }
}

/** Memoizes setup that concurrent tests share. */
export function once<T>(make: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | null = null;
  return () => (result ??= make());
}
