/**
 * Two-way calls between a worker and a connector thread over one message port. Every call gets a response, and errors
 * keep their messages.
 */
import type { MessagePort, Transferable, Worker } from "node:worker_threads";

/** Handlers by name. Arguments and results are copied with the structured clone algorithm. */
export type Calls = Readonly<Record<string, (...args: never[]) => unknown>>;

type CallResult<Of extends Calls, Name extends keyof Of> = Promise<Awaited<ReturnType<Of[Name]>>>;

type Message =
  | { readonly call: number; readonly name: string; readonly args: readonly unknown[] }
  | { readonly replyTo: number; readonly value: unknown; readonly error: SerializedError | null };

/** The fields of an error that cross the thread boundary. */
export interface SerializedError {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly retriable: boolean;
}

export class ThreadError extends Error {
  readonly retriable: boolean;

  constructor({ name, message, stack, retriable }: SerializedError) {
    super(message);
    this.name = name;
    this.stack = stack;
    this.retriable = retriable;
  }
}

export function serializeError(error: unknown): SerializedError {
  if (!(error instanceof Error))
    return { name: "Error", message: String(error), stack: String(error), retriable: false };
  const { name, message, stack = message } = error;
  return { name, message, stack, retriable: isRetriable(error) };
}

export function isRetriable(error: unknown): boolean {
  return typeof error === "object" && error !== null && "retriable" in error && error.retriable === true;
}

/** A handler result whose buffers are transferred instead of copied. */
export class Moved<Value> {
  readonly value: Value;
  readonly transfer: readonly Transferable[];

  constructor(value: Value, transfer: readonly Transferable[]) {
    this.value = value;
    this.transfer = transfer;
  }
}

export class CallPort<Theirs extends Calls> {
  readonly #port: MessagePort | Worker;
  #handlers: ReadonlyMap<string, (...args: never[]) => unknown> = new Map();
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>();
  #calls = 0;
  #ended: Error | null = null;

  constructor(port: MessagePort | Worker, ours: Calls) {
    this.#port = port;
    this.handle(ours);
    port.on("message", (message: Message) => void this.#onMessage(message));
  }

  /** Replaces the handlers of the other thread's calls. */
  handle(ours: Calls): void {
    this.#handlers = new Map(Object.entries(ours));
  }

  /** Rejects with the handler's error, or with the exit reason if the other thread has ended. */
  call<Name extends keyof Theirs & string>(
    name: Name,
    args: Parameters<Theirs[Name]>,
    transfer: readonly Transferable[] = [],
  ): CallResult<Theirs, Name> {
    if (this.#ended !== null) return Promise.reject(this.#ended);
    const call = ++this.#calls;
    const pending = Promise.withResolvers<unknown>();
    this.#open.set(call, pending);
    this.#port.postMessage({ call, name, args } satisfies Message, transfer as Transferable[]);
    return pending.promise as CallResult<Theirs, Name>;
  }

  /** Rejects all pending and future calls with `reason`. */
  end(reason: Error): void {
    this.#ended ??= reason;
    for (const pending of this.#open.values()) pending.reject(this.#ended);
    this.#open.clear();
  }

  async #onMessage(message: Message): Promise<void> {
    if ("replyTo" in message) {
      const pending = this.#open.get(message.replyTo);
      this.#open.delete(message.replyTo);
      if (message.error === null) pending?.resolve(message.value);
      else pending?.reject(new ThreadError(message.error));
      return;
    }
    const { call: replyTo, name, args } = message;
    try {
      const given = await this.#handlers.get(name)!(...(args as never[]));
      const [value, transfer] = given instanceof Moved ? [given.value, given.transfer] : [given, []];
      this.#port.postMessage({ replyTo, value, error: null } satisfies Message, transfer as Transferable[]);
    } catch (error) {
      this.#port.postMessage({ replyTo, value: undefined, error: serializeError(error) } satisfies Message, []);
    }
  }
}
