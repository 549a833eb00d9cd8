/**
 * The broker's event loop (T1 to T5). Sockets, timers and the storage thread never change the broker's state directly.
 * They queue inputs, and a *turn* runs all queued inputs without waiting for anything. So the broker needs no locks,
 * and the simulator can replay any failure by repeating the order of the inputs.
 *
 * A turn changes the logs in memory, and then submits all its writes to the storage thread as one unit, which is
 * identified by a *ticket*. A thousand produce requests that arrive together therefore cost one commit.
 *
 * Memory is then ahead of the disk, and a crash would undo the difference. A response that reveals it must wait:
 *
 * - The *outbox* holds what depends on this node's disk until its ticket is committed. A vote is an example: a node
 *   that announced its vote, crashed and forgot it could vote twice in one epoch.
 * - The *purgatory* holds requests that depend on other nodes or on time: an acks=all write until the followers have
 *   it, or a fetch until there are records.
 *
 * For a write with acks=1, turn 1 appends the batch, submits ticket 7 and holds the response. Later turns continue with
 * other requests. The storage thread's report that ticket 7 is committed is an input too, and its turn sends the
 * response.
 */
import type { LogStore, Ticket } from "@vitrine/storage/log";
import { Outbox } from "./outbox.ts";
import type { Clock, Scheduler } from "../ports.ts";
import { Purgatory } from "./purgatory.ts";

export interface TurnBody {
  /**
   * Runs after the inputs: handles expired deadlines and the effects of the state machines. `isDataOnly`: all inputs
   * came from `enqueueData` (T15).
   */
  run(isDataOnly: boolean): void;
  /** When `run` is due even without input; Infinity if there is no deadline. */
  nextDeadlineMs(): number;
  /** The time to store with batches that have no timestamp. */
  stampMs(): number;
  /** Called if a turn throws. The broker must then send nothing more. */
  onBroken(reason: string): void;
}

/** How often high watermarks are checkpointed when there are no other writes. */
const CHECKPOINT_MS = 1_000;

export class TurnLoop {
  readonly purgatory = new Purgatory();
  readonly #outbox = new Outbox();
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #store: LogStore;
  readonly #body: TurnBody;
  #inbox: (() => void)[] = [];
  #afterThisTurn: (() => void)[] = [];
  /** The `onStalled` callbacks of the effects that still wait for the disk. */
  readonly #abandonable = new Set<() => void>();
  #isDataOnly = true;
  #scheduled = false;
  #ended = false;
  #nextCheckpointMs = 0;
  #nowMs: number;
  readonly #onScheduled = () => {
    this.#scheduled = false;
    this.#turn();
  };
  readonly #onDeadline = () => this.#schedule();

  constructor(
    ports: { readonly clock: Clock; readonly scheduler: Scheduler; readonly store: LogStore },
    body: TurnBody,
  ) {
    this.#clock = ports.clock;
    this.#scheduler = ports.scheduler;
    this.#store = ports.store;
    this.#body = body;
    this.#nowMs = ports.clock.nowMs();
  }

  /** Monotonic time at the start of this turn. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get inboxSize(): number {
    return this.#inbox.length;
  }

  get hasEnded(): boolean {
    return this.#ended;
  }

  /** Queues an input for the next turn. It never runs within this call, so the caller may be a state machine. */
  enqueue(input: () => void): void {
    this.#isDataOnly = false;
    this.enqueueData(input);
  }

  /**
   * Queues an input of the write path: a produce or fetch request, a replica fetch response or a commit. A turn with
   * only such inputs skips the quorum, the controller and retention, unless one of their deadlines has passed (T15).
   */
  enqueueData(input: () => void): void {
    if (this.#ended) return;
    this.#inbox.push(input);
    this.#schedule();
  }

  /** Runs once the ticket is committed; at once if it is already. */
  afterTicket(ticket: Ticket, effect: () => void): void {
    if (ticket <= this.#store.committedTicket) effect();
    else this.#outbox.hold(ticket, effect);
  }

  /** Runs once everything that this turn writes is committed. `abandonDiskWaits` runs `onStalled` instead. */
  afterThisTurn(effect: () => void, onStalled?: () => void): void {
    if (!onStalled) return void this.#afterThisTurn.push(effect);
    this.#abandonable.add(onStalled);
    this.#afterThisTurn.push(() => {
      if (this.#abandonable.delete(onStalled)) effect();
    });
  }

  /**
   * Runs `onStalled` for every waiting effect that has one, and cancels those effects (DH9). A stalled disk may never
   * commit, and its clients should get an error and go to another leader instead of waiting for their own timeouts.
   */
  abandonDiskWaits(): void {
    const abandoned = [...this.#abandonable];
    this.#abandonable.clear();
    for (const onStalled of abandoned) onStalled();
  }

  /**
   * Drops the held effects and runs no further turns (T10). After a failed commit, memory has records that the disk
   * lacks. Any further response could acknowledge one of them, so the only safe behaviour is that of a crashed node.
   */
  end(): void {
    this.#ended = true;
    this.#outbox.fail();
  }

  #schedule(): void {
    if (this.#scheduled || this.#ended) return;
    this.#scheduled = true;
    this.#scheduler.soon(this.#onScheduled);
  }

  #turn(): void {
    if (this.#ended) return;
    try {
      this.#nowMs = this.#clock.nowMs();
      // An input that queues another does not extend this turn, so that a turn always ends and submits its writes.
      const inputs = this.#inbox;
      const isDataOnly = this.#isDataOnly;
      this.#inbox = [];
      this.#isDataOnly = true;
      for (const input of inputs) input();
      this.#body.run(isDataOnly);
      const ticket = this.#store.submitWrites({ checkpoint: this.#isCheckpointDue(), wallMs: this.#body.stampMs() });
      this.#holdFor(ticket);
      // A parked fetch can return this turn's batches now, so that followers write them while this node commits them.
      this.purgatory.settle(this.#nowMs);
      // Replies made while settling depend on nothing newer than this turn.
      this.#holdFor(ticket);
      this.#outbox.release(this.#store.committedTicket);
      this.#wake();
    } catch (error) {
      this.#body.onBroken(
        error instanceof Error ? `${error.name}: ${error.message}\n${error.stack ?? ""}` : String(error),
      );
    }
  }

  /** The ticket of a turn is known only at its end, so the effects of `afterThisTurn` reach the outbox here. */
  #holdFor(ticket: Ticket): void {
    if (this.#afterThisTurn.length === 0) return;
    for (const effect of this.#afterThisTurn.splice(0)) this.#outbox.hold(ticket, effect);
  }

  #isCheckpointDue(): boolean {
    if (!this.#store.checkpointPending || this.#nowMs < this.#nextCheckpointMs) return false;
    this.#nextCheckpointMs = this.#nowMs + CHECKPOINT_MS;
    return true;
  }

  /** Schedules the next turn: at once if there is work, and otherwise for the earliest deadline. */
  #wake(): void {
    // Work that was queued during this turn needs another turn.
    if (this.#inbox.length > 0 || this.#afterThisTurn.length > 0) {
      this.#schedule();
      return;
    }
    const checkpointMs = this.#store.checkpointPending ? this.#nextCheckpointMs : Infinity;
    const deadline = Math.min(this.#body.nextDeadlineMs(), this.purgatory.nextDeadlineMs(), checkpointMs);
    const at = Number.isFinite(deadline) ? Math.max(deadline, this.#nowMs + 1) : null;
    this.#scheduler.wakeAt(at, this.#onDeadline);
  }
}
