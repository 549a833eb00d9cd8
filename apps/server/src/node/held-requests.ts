/** Holds Kafka clients' requests before they reach the broker, while a `ClientHold` blocks them (IN17 to IN19). */
import { type ApiRequest, type Broker, type RequestContext } from "@vitrine/broker";
import { OWN_SOFTWARE, INTERNAL_LISTENER } from "@vitrine/core";
import { ApiKey, type CreateTopicsRequest, type MetadataRequest, type ProduceRequest } from "@vitrine/protocol";
import type { ClientHold } from "../init/client-hold.ts";

type Handler = Pick<Broker, "submit">;
type Submission = Parameters<Broker["submit"]>;

export class HeldRequests implements Handler {
  readonly faults: Broker["faults"];
  readonly #broker: Pick<Broker, "submit" | "image">;
  readonly #hold: ClientHold;
  readonly #saslListeners: ReadonlySet<string | undefined>;
  /** By connection. The listener limits the number and size of a connection's unanswered requests. */
  readonly #queues = new Map<string, Submission[]>();

  constructor(broker: Pick<Broker, "submit" | "image" | "faults">, hold: ClientHold, saslListeners: readonly string[]) {
    this.faults = broker.faults;
    this.#broker = broker;
    this.#hold = hold;
    this.#saslListeners = new Set(saslListeners);
  }

  submit(request: ApiRequest, from: RequestContext, reply: Submission[2]): void {
    const queue = this.#queues.size === 0 ? undefined : this.#queues.get(from.connectionId);
    if (queue !== undefined) queue.push([request, from, reply]);
    else if (this.#isBlocked(request, from)) void this.#drain(from, [[request, from, reply]]);
    else this.#broker.submit(request, from, reply);
  }

  /** Keeps a connection's requests in order. After a timeout the connection is closed, and the client retries. */
  async #drain(from: RequestContext, queue: Submission[]): Promise<void> {
    this.#queues.set(from.connectionId, queue);
    from.onClosed?.(() => void queue.splice(0));
    const isBlocked = () => queue[0] !== undefined && this.#isBlocked(queue[0][0], from);
    while (queue.length > 0) {
      if (!isBlocked()) this.#broker.submit(...queue.shift()!);
      else if (!(await this.#hold.wait(isBlocked))) for (const [, , reply] of queue.splice(0)) reply("close");
    }
    this.#queues.delete(from.connectionId);
  }

  #isBlocked({ apiKey, clientId, body }: ApiRequest, { listenerName }: RequestContext): boolean {
    const hold = this.#hold;
    // The gateway and the services use their software name as their client ID.
    if (hold.waitingFor === null || listenerName === INTERNAL_LISTENER || OWN_SOFTWARE.has(clientId)) return false;
    // It precedes the login, and clients do not retry the login of a user who does not exist yet.
    if (apiKey === ApiKey.ApiVersions) return this.#saslListeners.has(listenerName) && hold.blocks(null, false);
    if (hold.blocks(null, false)) return true;
    if (apiKey === ApiKey.Metadata || apiKey === ApiKey.CreateTopics) {
      const topics: readonly { name: string | null }[] = (body as MetadataRequest | CreateTopicsRequest).topics ?? [];
      return topics.some(({ name }) => hold.blocks(name || null, false));
    }
    if (apiKey !== ApiKey.Produce) return false;
    return (body as ProduceRequest).topicData.some(({ name, topicId }) =>
      hold.blocks(name || (this.#broker.image.topicsById.get(topicId)?.name ?? null), true),
    );
  }
}
