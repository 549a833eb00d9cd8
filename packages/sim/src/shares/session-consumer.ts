/** A Kafka share consumer of one partition. After an error or a crash, it reconnects and opens a new share session. */
import { errorCode } from "@vitrine/core";
import type { ShareAcknowledgeResponse, ShareFetchResponse } from "@vitrine/protocol";
import { ClientConnection } from "../cluster/client-connection.ts";
import {
  type Acknowledgement,
  deliveriesOf,
  type JobPartition,
  shareAcknowledge,
  shareFetch,
} from "./share-requests.ts";
import { actionFor, REQUEST_TIMEOUT_MS, type WorkerPorts, workMs } from "./worker-ports.ts";

const RECORD_LIMIT_MODE = 1;
const THROTTLE_MS = 150;

interface Session {
  readonly leader: number;
  readonly connection: ClientConnection;
  epoch: number;
}

export class SessionConsumer {
  readonly #ports: WorkerPorts;
  readonly #memberId: string;
  readonly #at: JobPartition;
  #connections = 0;

  constructor(ports: WorkerPorts, memberId: string, at: JobPartition) {
    this.#ports = ports;
    this.#memberId = memberId;
    this.#at = at;
  }

  connect(): void {
    const leader = this.#ports.leaderOf(this.#at.topic, this.#at.partition);
    const connection = new ClientConnection(`${this.#memberId} ${++this.#connections}`);
    this.#fetch({ leader, connection, epoch: 0 }, []);
  }

  /** The broker may notice the close only after the next session has begun. */
  #reconnect({ connection }: Session): void {
    const { time, rng } = this.#ports;
    time.after(rng.between(0, 100), () => connection.close());
    time.after(rng.between(10, 100), () => this.connect());
  }

  #fetch(session: Session, acknowledgements: readonly Acknowledgement[]): void {
    const { cluster, time, rng, history } = this.#ports;
    if (!this.#ports.isActive()) return;
    const isThrottled = this.#ports.isThrottled();
    const fields = {
      memberId: this.#memberId,
      shareSessionEpoch: session.epoch++,
      maxWaitMs: rng.pick([0, 200]),
      maxBytes: rng.pick([200, 100_000, 100_000]),
      maxRecords: rng.pick([2, 10, 100]),
      shareAcquireMode: rng.below(2),
      ...(isThrottled && { maxRecords: 1, shareAcquireMode: RECORD_LIMIT_MODE }),
    };
    const request = shareFetch(this.#at, fields, acknowledgements);
    const requestedAtMs = time.nowMs;
    cluster.callOn(session.connection, session.leader, request, REQUEST_TIMEOUT_MS, (result) => {
      const row = result.ok ? (result.body as ShareFetchResponse).responses[0]?.partitions[0] : undefined;
      this.#record(acknowledgements, row?.acknowledgeErrorCode);
      if (row?.errorCode !== 0) return this.#reconnect(session);
      const next = deliveriesOf(row).map((delivery) => {
        history.delivered(this.#at, delivery, session.leader, requestedAtMs);
        return { offset: delivery.offset, action: actionFor(delivery.offset, rng) };
      });
      time.after(workMs(rng) + (isThrottled ? THROTTLE_MS : 0), () => {
        if (rng.percent(4)) this.#reconnect(session);
        else if (next.length > 0 && rng.percent(50)) this.#acknowledge(session, next);
        else this.#fetch(session, next);
      });
    });
  }

  #acknowledge(session: Session, acknowledgements: readonly Acknowledgement[]): void {
    const { cluster, rng } = this.#ports;
    const isFinal = rng.percent(5);
    const fields = { memberId: this.#memberId, shareSessionEpoch: isFinal ? -1 : session.epoch++ };
    const request = shareAcknowledge(this.#at, fields, acknowledgements);
    cluster.callOn(session.connection, session.leader, request, REQUEST_TIMEOUT_MS, (result) => {
      const row = result.ok ? (result.body as ShareAcknowledgeResponse).responses[0]?.partitions[0] : undefined;
      this.#record(acknowledgements, row?.errorCode);
      if (row === undefined || isFinal) this.#reconnect(session);
      else this.#fetch(session, []);
    });
  }

  #record(acknowledgements: readonly Acknowledgement[], code: number | undefined): void {
    const { history, time } = this.#ports;
    for (const { offset, action } of acknowledgements) {
      if (action !== "accept") continue;
      if (code === 0) history.accepted(this.#at, offset, time.nowMs);
      else if (code !== errorCode("INVALID_RECORD_STATE")) history.possiblyAccepted(this.#at, offset);
    }
  }
}
