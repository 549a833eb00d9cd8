/**
 * Two-way calls between a worker and a connector thread over one message port. Every call gets a response, and errors
 * keep their messages.
 */
import type { MessagePort, Transferable, Worker } from "node:worker_threads";

/** Names to functions; what goes in and out is copied by the structured clone. */
export type Calls = Readonly<Record<string, (...args: never[]) => unknown>>;

type Asked<Of extends Calls, Name extends keyof Of> = Promise<Awaited<ReturnType<Of[Name]>>>;

type Message =
  | { readonly call: number; readonly name: string; readonly args: readonly unknown[] }
  | { readonly answer: number; readonly value: unknown; readonly error: CarriedError | null };

/** What is left of an error on the other side. */
export interface CarriedError {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly retriable: boolean;
}

export class ThreadError extends Error {
  readonly retriable: boolean;

  constructor({ name, message, stack, retriable }: CarriedError) {
    super(message);
    this.name = name;
    this.stack = stack;
    this.retriable = retriable;
  }
}

export function carry(error: unknown): CarriedError {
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
  readonly #handlers: ReadonlyMap<string, (...args: never[]) => unknown>;
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>();
  #calls = 0;
  #ended: Error | null = null;

  constructor(port: MessagePort | Worker, ours: Calls) {
    this.#port = port;
    this.#handlers = new Map(Object.entries(ours));
    port.on("message", (message: Message) => void this.#hear(message));
  }

  /** Rejects with what the other side threw, or with the reason where it is gone. */
  call<Name extends keyof Theirs & string>(
    name: Name,
    args: Parameters<Theirs[Name]>,
    transfer: readonly Transferable[] = [],
  ): Asked<Theirs, Name> {
    if (this.#ended !== null) return Promise.reject(this.#ended);
    const call = ++this.#calls;
    const asked = Promise.withResolvers<unknown>();
    this.#open.set(call, asked);
    this.#port.postMessage({ call, name, args } satisfies Message, transfer as Transferable[]);
    return asked.promise as Asked<Theirs, Name>;
  }

  /** Nobody is there any more: what is open fails with the reason, and so does what is asked later. */
  end(reason: Error): void {
    this.#ended ??= reason;
    for (const asked of this.#open.values()) asked.reject(this.#ended);
    this.#open.clear();
  }

  async #hear(message: Message): Promise<void> {
    if ("answer" in message) {
      const asked = this.#open.get(message.answer);
      this.#open.delete(message.answer);
      if (message.error === null) asked?.resolve(message.value);
      else asked?.reject(new ThreadError(message.error));
      return;
    }
    const { call: answer, name, args } = message;
    try {
      const given = await this.#handlers.get(name)!(...(args as never[]));
      const [value, transfer] = given instanceof Moved ? [given.value, given.transfer] : [given, []];
      this.#port.postMessage({ answer, value, error: null } satisfies Message, transfer as Transferable[]);
    } catch (error) {
      this.#port.postMessage({ answer, value: undefined, error: carry(error) } satisfies Message);
    }
  }
}
