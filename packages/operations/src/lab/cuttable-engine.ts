import type { CallOptions, CallResult, Engine } from "@vitrine/kafka-client/engine";

/** Once it is cut, no request of its clients is sent. For the brokers, that is the same as a killed process. */
export class CuttableEngine {
  readonly engine: Engine;
  #isCut = false;

  constructor(engine: Engine) {
    const call = (apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<unknown>> =>
      this.#isCut ? Promise.resolve({ ok: false, reason: "not-sent" }) : engine.call(apiKey, body, options);
    this.engine = new Proxy(engine, {
      get(target, name) {
        if (name === "call") return call;
        const member: unknown = Reflect.get(target, name);
        return typeof member === "function" ? (member.bind(target) as unknown) : member;
      },
    });
  }

  cut(): void {
    this.#isCut = true;
  }

  restore(): void {
    this.#isCut = false;
  }
}
