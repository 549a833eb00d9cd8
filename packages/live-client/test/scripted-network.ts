/** A fake clock, and substitutes for `WebSocket` and `fetch` with which a test plays the server. */
import { httpProblem, type Problem } from "@vitrine/api";
import { afterEach, beforeEach, vi } from "vitest";

export const [URL_A, URL_B] = ["http://a.invalid", "http://b.invalid"] as const;

/** Those that the current test has opened, in order. */
export const sockets: ScriptedSocket[] = [];
export const requests: ScriptedRequest[] = [];

export const socket = () => sockets.at(-1)!;
export const request = () => requests.at(-1)!;
export const tick = (ms = 0) => vi.advanceTimersByTimeAsync(ms);

type Frame = Readonly<Record<string, unknown>>;

class ScriptedSocket extends EventTarget {
  readonly url: string;
  readonly protocols: readonly string[];
  readonly messages: (Frame | Frame[])[] = [];
  readonly readyState = 1;
  isClosed = false;

  constructor(url: string, protocols: readonly string[]) {
    super();
    this.url = url;
    this.protocols = protocols;
    sockets.push(this);
  }

  send(text: string): void {
    this.messages.push(JSON.parse(text) as Frame);
  }

  close(): void {
    this.isClosed = true;
  }

  /** The frames that the client has sent since the last call. */
  take(): Frame[] {
    return this.messages.splice(0).flat();
  }

  /** Returns the client's `hello`. It also takes the frame with which every client then requests heartbeats. */
  async welcome(fields: object = {}): Promise<Frame | undefined> {
    this.dispatchEvent(new Event("open"));
    const [hello] = this.take();
    await this.emit({ t: "welcome", session: "s", broker: null, caller: "ann", ...fields });
    if ((this.messages[0] as Frame | undefined)?.["t"] === "heartbeat") this.messages.shift();
    return hello;
  }

  async emit(...frames: object[]): Promise<void> {
    for (const frame of frames) this.dispatchEvent(new MessageEvent("message", { data: JSON.stringify(frame) }));
    await tick();
  }

  async drop(code = 1006, reason = ""): Promise<void> {
    this.dispatchEvent(Object.assign(new Event("close"), { code, reason }));
    await tick();
  }
}

class ScriptedRequest {
  readonly url: string;
  readonly init: RequestInit;
  readonly response = Promise.withResolvers<Response>();
  #stream: ReadableStreamDefaultController<Uint8Array> | undefined;

  constructor(url: string, init: RequestInit) {
    this.url = url;
    this.init = init;
    init.signal!.addEventListener("abort", () => {
      this.response.reject(init.signal!.reason);
      this.#stream?.error(init.signal!.reason);
    });
    requests.push(this);
  }

  /** The method and the URL, without `URL_A`. */
  get line(): string {
    return `${this.init.method ?? "GET"} ${this.url.replace(URL_A, "")}`;
  }

  get json(): unknown {
    return this.init.body === undefined ? undefined : JSON.parse(this.init.body as string);
  }

  /** Of `POST /frames`. */
  get frames(): Frame[] {
    return (this.json as { frames: Frame[] }).frames;
  }

  get isAborted(): boolean {
    return this.init.signal!.aborted;
  }

  async respond(body: object | string, status = 200): Promise<void> {
    this.response.resolve(new Response(typeof body === "string" ? body : JSON.stringify(body), { status }));
    await tick();
  }

  reject(reason: Problem): Promise<void> {
    return this.respond(reason, reason.status);
  }

  async drop(): Promise<void> {
    this.response.reject(new TypeError("fetch failed"));
    await tick();
  }

  /** Sends one chunk of a streamed response. */
  async write(text: string): Promise<void> {
    if (!this.#stream)
      this.response.resolve(
        new Response(new ReadableStream<Uint8Array>({ start: (stream) => void (this.#stream = stream) })),
      );
    this.#stream!.enqueue(Buffer.from(text));
    await tick();
  }

  emit(...frames: object[]): Promise<void> {
    return this.write(frames.map((frame) => `data: ${JSON.stringify(frame)}\n\n`).join(""));
  }

  async end(...frames: object[]): Promise<void> {
    await this.emit(...frames);
    this.#stream!.close();
    await tick();
  }
}

/** Applies to every test of the file. Backoffs have no jitter: 250 ms, 500 ms, and so on. */
export function scriptNetwork(): void {
  beforeEach(() => {
    sockets.length = requests.length = 0;
    // On a clock at 0, a time could pass for a duration.
    vi.useFakeTimers().advanceTimersByTime(1_000_000);
    vi.spyOn(Math, "random").mockReturnValue(0.999_999);
    vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
      const timeout = new AbortController();
      setTimeout(() => timeout.abort(), ms);
      return timeout.signal;
    });
    vi.stubGlobal("WebSocket", ScriptedSocket);
    vi.stubGlobal("fetch", (url: string, init: RequestInit) => new ScriptedRequest(url, init).response.promise);
  });
  afterEach(async () => {
    // Afterwards, the clients wait for timers and responses that never come.
    await tick();
    vi.restoreAllMocks().unstubAllGlobals().useRealTimers();
  });
}

/** Makes the global scope that of a visible page. */
export function stubPage() {
  const [page, document] = [new EventTarget(), { hidden: false }];
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("removeEventListener", page.removeEventListener.bind(page));
  vi.stubGlobal("document", document);
  return { document, raise: (type: string) => page.dispatchEvent(new Event(type)) };
}

/** Loses the current WebSocket, and welcomes the next. */
export async function reconnect(welcome: object = {}): Promise<void> {
  await socket().drop();
  await tick(250);
  await socket().welcome(welcome);
}

/** Advances the clock, while the server sends its heartbeats on the current WebSocket. */
export async function idle(ms: number): Promise<void> {
  for (let leftMs = ms; leftMs > 0; leftMs -= 5_000) {
    await tick(Math.min(leftMs, 5_000));
    await socket().emit({ t: "heartbeat" });
  }
}

/** Advances the clock, and returns the values one millisecond before the end and at the end. */
export async function around<Value>(ms: number, read: () => Value): Promise<Value[]> {
  await tick(ms - 1);
  const before = read();
  await tick(1);
  return [before, read()];
}

/** Returns a function that moves the clock without running a timer, as a sleep of the machine does. */
export function skippableClock(): (ms: number) => void {
  const timersMs = performance.now.bind(performance);
  let skippedMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => timersMs() + skippedMs);
  return (ms) => void (skippedMs += ms);
}

export function problem(status: number, slug = "failed", fields: Partial<Problem> = {}): Problem {
  return { ...httpProblem("bad-request", slug, { status, title: slug }), type: `/problems/${slug}`, ...fields };
}

/** A token callback that returns t1, t2, and so on. */
export function countingTokens() {
  let count = 0;
  return vi.fn<() => string | Promise<string>>(() => `t${++count}`);
}

/** Empty until the promise settles. Of an error, it gets the problem if there is one. */
export function outcomeOf(promise: Promise<unknown>): { value?: unknown; error?: unknown } {
  const outcome = {};
  promise.then(
    (value) => Object.assign(outcome, { value }),
    (error: { problem?: Problem }) => Object.assign(outcome, { error: error.problem ?? error }),
  );
  return outcome;
}

/** The record at offset 7 has the key `k7`, the value 7 and the timestamp 5007. */
export function recordsFrame(id: number, offsets: readonly number[], fields: { p?: number } & Frame = {}) {
  const { p = 0 } = fields;
  const r = offsets.map((o) => ({ o, ts: 5_000 + o, k: `k${o}`, v: o }));
  return { t: "records", id, p, r, next: `${p}:${offsets.at(-1)! + 1}`, hw: 100, lag: 9, ...fields };
}
