/**
 * Writes under `Producer-Id`, `Producer-Epoch` and `Producer-Seq`. A leader rejects gaps only once it knows a producer:
 * from an unknown one it accepts any sequence, and then rejects all lower ones permanently. So a sequence above 0 is
 * sent only if the leader has earlier records of that producer, or may have had them before it dropped its state.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { LruMap } from "@vitrine/core";
import { runningDeadline, runningMs, setRunningTimeout } from "@vitrine/core/running-time";
import { failureOf } from "../failure.ts";
import { lookUpProducer, type ProducerLookup } from "./look-up-producer.ts";
import { mayHaveExpiredProducers } from "./producer-expiry.ts";
import type { Delivery, ProduceOutcome } from "./delivery.ts";
import { SEQUENCES } from "./state/sequencers.ts";
import { notSentInTime } from "./write-failures.ts";
import { type IdentifiedWrite, sequenceErrorOf, type WriteIdentity } from "./write-identity.ts";

/** A producer that drops out of the cache costs one DescribeProducers request. */
const CACHED_MAX = 10_000;
/** For a lookup that only adds details to a rejection. */
const DETAILS_MS = 2_000;
/** A producer whose state has expired waits this long, once. */
const FIRST_REQUEST_WAIT_MS = 1_000;

type Identity = WriteIdentity & { readonly kind: "producer" };

export class ProducerSequences {
  /** The sequence after the last write that succeeded through this process. */
  readonly #next = new LruMap<string, number>(CACHED_MAX);
  /** Writes with sequence 0 that are in flight. */
  readonly #first = new Map<string, Promise<ProduceOutcome>>();

  async send(identity: Identity, write: IdentifiedWrite): Promise<ProduceOutcome> {
    const { engine, delivery, records, deadline } = write;
    const { producerId, epoch, sequence } = identity;
    const key = `${delivery.topic.topicId}/${delivery.partition}/${producerId}/${epoch}`;
    const first = sequence > 0 ? this.#first.get(key) : undefined;
    // A pipelined request would otherwise be rejected because the leader has not yet seen the one before it.
    if (first !== undefined) await settledOrDue(first, deadline);
    if (sequence > 0 && sequence < (this.#next.get(key) ?? Infinity)) {
      const state = await lookUpProducer(engine, delivery, producerId, deadline);
      if (state.kind === "timed-out") return { ok: false, failure: notSentInTime(engine, delivery) };
      if (state.kind === "unknown") {
        const mayHaveExpired = state.mayHaveForgotten || (await mayHaveExpiredProducers(engine, delivery));
        if (mayHaveExpired === null) return { ok: false, failure: notSentInTime(engine, delivery) };
        if (!mayHaveExpired) return gap(identity, delivery, state);
        // A producer that resumes is indistinguishable from one whose first request is late, so wait for that request.
        await sleep(Math.max(0, Math.min(FIRST_REQUEST_WAIT_MS, (deadline - runningMs()) / 2)));
      }
    }
    const sending = write.send({ producerId, producerEpoch: epoch, baseSequence: sequence }).then((outcome) => {
      if (outcome.ok) this.#next.set(key, (sequence + records.length) % SEQUENCES);
      return outcome;
    });
    if (sequence === 0) this.#first.set(key, sending);
    const outcome = await sending.finally(() => this.#first.get(key) === sending && this.#first.delete(key));
    const error = sequenceErrorOf(outcome);
    if (error === null) return outcome;
    const state = await lookUpProducer(engine, delivery, producerId, runningDeadline(DETAILS_MS));
    return (error === "INVALID_PRODUCER_EPOCH" ? fenced : gap)(identity, delivery, state);
  }
}

function settledOrDue(work: Promise<unknown>, deadline: number): Promise<void> {
  return new Promise((resolve) => {
    const finish = () => {
      cancel();
      resolve();
    };
    const cancel = setRunningTimeout(finish, Math.max(0, deadline - runningMs()));
    work.then(finish, finish);
  });
}

function gap(
  { name, epoch, sequence }: Identity,
  { topic, partition }: Delivery,
  state: ProducerLookup,
): ProduceOutcome {
  const known = state.kind === "known" ? (state.epoch < epoch ? 0 : (state.lastSequence + 1) % SEQUENCES) : null;
  const expected = state.kind === "unknown" ? 0 : known;
  const cause =
    state.kind === "unknown"
      ? ". The partition has no records of this producer; send its first request, with sequence 0"
      : "";
  const message = `${topic.name}-${partition} expects ${expected === null ? "another sequence" : `sequence ${expected}`} from producer ${name}, not ${sequence}; nothing was written${cause}`;
  const failure = failureOf("OUT_OF_ORDER_SEQUENCE_NUMBER", message, {
    reason: { kind: "records-missing" },
    ...(expected !== null && { expectedProducerSeq: expected }),
  });
  return { ok: false, failure };
}

function fenced({ name, epoch }: Identity, { topic, partition }: Delivery, state: ProducerLookup): ProduceOutcome {
  const current = state.kind === "known" ? `epoch ${state.epoch}` : "a later epoch";
  const message = `producer ${name} now writes to ${topic.name}-${partition} in ${current}, not ${epoch}; nothing was written`;
  const failure = failureOf("INVALID_PRODUCER_EPOCH", message, {
    reason: { kind: "newer-run" },
    ...(state.kind === "known" && { producerEpoch: state.epoch }),
  });
  return { ok: false, failure };
}
