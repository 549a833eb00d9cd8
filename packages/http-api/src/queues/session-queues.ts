/** The queue requests in progress on one WebSocket connection. Each gets exactly one response. */
import {
  type AcknowledgeFrame,
  httpProblem,
  type Problem,
  ProblemError,
  type ReceiveFrame,
  type SubId,
  throwProblem,
  WS_LIMITS,
} from "@vitrine/api";
import { JobReserve, type ReservableQueues } from "@vitrine/queues";
import { requireCaughtUp } from "../access/catching-up.ts";
import type { Services } from "../access/principal-services.ts";
import { checkQuota } from "../access/quota.ts";
import { readOnlyProblem } from "../access/read-only.ts";
import { toProblem } from "../errors/to-problem.ts";
import type { TailGate } from "../http/tail-gate.ts";
import { frameDenial } from "../reading/subscriptions/frame-permissions.ts";
import type { SubscriptionHost, SessionConnection } from "../reading/subscriptions/session-subscriptions.ts";
import { invalidFrame } from "../reading/subscriptions/subscription-problems.ts";
import { misplacedOption } from "./action-options.ts";
import { jobsJson } from "./job-json.ts";

export interface QueueHost extends Pick<SubscriptionHost, "engine" | "context"> {
  readonly gate: TailGate;
  /** The client's address. */
  readonly address: string;
  services(): Services;
}

/** No jobs are sent while the socket has more unsent bytes. */
const UNSENT_BYTES_MAX = 2 * 1024 * 1024;

export class SessionQueues {
  readonly #connection: SessionConnection;
  readonly #host: QueueHost;
  readonly #receives = new Map<SubId, { readonly frame: ReceiveFrame; readonly ended: AbortController }>();
  readonly #acknowledgeIds = new Set<SubId>();
  readonly #reserve = new JobReserve();
  #acknowledgements = 0;

  constructor(connection: SessionConnection, host: QueueHost) {
    this.#connection = connection;
    this.#host = host;
  }

  has(id: SubId): boolean {
    return this.#receives.has(id) || this.#acknowledgeIds.has(id);
  }

  receive(frame: ReceiveFrame): void {
    const { engine, gate } = this.#host;
    if (engine.isReadOnly) throwProblem(readOnlyProblem("receiving jobs"));
    if (this.#receives.size >= WS_LIMITS.receives) throwProblem(tooMany("receives"));
    checkQuota(engine, null, "fetch");
    this.#checkUnsent();
    const release = gate.take(this.#connection.identity.principal);
    const ended = new AbortController();
    this.#receives.set(frame.id, { frame, ended });
    void this.#receive(frame, ended.signal)
      .catch((error: unknown) => this.#connection.error(frame.id, toProblem(error), frame))
      .finally(() => {
        this.#receives.delete(frame.id);
        release();
      });
  }

  /** An unknown id is ignored, because the response may be on its way. */
  cancel(id: SubId): void {
    this.#receives.get(id)?.ended.abort();
  }

  acknowledge(frame: AcknowledgeFrame): void {
    const { id, queue, acknowledgements } = frame;
    const { engine } = this.#host;
    if (engine.isReadOnly) throwProblem(readOnlyProblem("acknowledging jobs"));
    const misplaced = misplacedOption(acknowledgements);
    if (misplaced !== null)
      throwProblem({ ...invalidFrame(`acknowledge: ${misplaced.pointer} ${misplaced.detail}`), errors: [misplaced] });
    if (this.#acknowledgements + acknowledgements.length > WS_LIMITS.acknowledgements)
      throwProblem(tooMany("acknowledgements"));
    this.#acknowledgeIds.add(id);
    this.#acknowledgements += acknowledgements.length;
    void (this.#reserve.beforeAcknowledging(acknowledgements) ?? requireCaughtUp(engine))
      .then(() => this.#host.services().queues.acknowledge(queue, acknowledgements))
      .then((results) => this.#connection.sendJson({ t: "acknowledged", id, results }))
      .catch((error: unknown) => this.#connection.error(id, toProblem(error), frame))
      .finally(() => {
        this.#acknowledgeIds.delete(id);
        this.#acknowledgements -= acknowledgements.length;
      });
  }

  /** Fails the receives that are no longer allowed. */
  reauthorize(): void {
    this.#reserve.end();
    for (const { frame, ended } of this.#receives.values()) {
      const denial = frameDenial(this.#connection.identity, frame);
      if (denial !== null) ended.abort(new ProblemError(denial));
    }
  }

  end(): void {
    this.#reserve.end();
    for (const { ended } of this.#receives.values()) ended.abort();
  }

  async #receive(frame: ReceiveFrame, signal: AbortSignal): Promise<void> {
    const { engine, context, address } = this.#host;
    const { id, queue, max = 1, wait_ms: waitMs = 0, lock_ms: lockMs = null, worker = address } = frame;
    await requireCaughtUp(engine);
    const { queues } = this.#host.services();
    const source: ReservableQueues = {
      receive: (name, wanted) => queues.receive(name, wanted, engine),
      reserve: (name, wanted) => queues.reserve(name, wanted),
    };
    const options = { max, waitMs, lockMs, worker, running: frame.running, signal };
    const { jobs, isReserved } = await this.#reserve.receive(source, queue, options);
    const receipts = jobs.map(({ receipt }) => receipt);
    const returnJobs = () => void (jobs.length > 0 && queues.returnJobs(queue, receipts));
    try {
      const texts = await jobsJson(context, frame.value_format ?? "auto", jobs);
      if (signal.reason instanceof ProblemError) throw signal.reason;
      if (signal.aborted || jobs.length === 0) {
        returnJobs();
        return this.#connection.sendJson({ t: "jobs", id, jobs: [] });
      }
      this.#checkUnsent();
      const head = `{"t":"jobs","id":${JSON.stringify(id)}${isReserved ? ',"reserved":true' : ""}`;
      this.#connection.send(`${head},"jobs":[${texts.join(",")}]}`, returnJobs);
    } catch (error) {
      returnJobs();
      throw error;
    }
  }

  #checkUnsent(): void {
    const unsentBytes = this.#connection.bufferedAmount;
    if (unsentBytes <= UNSENT_BYTES_MAX && this.#connection.roomBytes > 0) return;
    const detail = `the client has not read ${unsentBytes} bytes of earlier frames; read them, then receive again`;
    throwProblem(httpProblem("unread-frames", detail));
  }
}

function tooMany(what: "receives" | "acknowledgements"): Problem {
  const detail = `a connection may have ${WS_LIMITS[what]} ${what} in progress; wait for their responses`;
  return httpProblem("too-many-requests", detail);
}
