/** Changes how an engine responds to one type of request. Each function returns a function that undoes the change. */
import { errorCode, type ErrorName } from "@vitrine/core";
import type { CallResult, Engine } from "@vitrine/kafka-client/engine";

type Send = () => Promise<CallResult<unknown>>;

export function interceptCalls(engine: Engine, apiKey: number, handle: (send: Send) => ReturnType<Send>): () => void {
  const call = engine.call.bind(engine);
  const intercepted = (...args: Parameters<Engine["call"]>) =>
    args[0] === apiKey ? handle(() => call(...args)) : call(...args);
  Object.assign(engine, { call: intercepted });
  return () => void Object.assign(engine, { call });
}

export function holdCalls(engine: Engine, apiKey: number): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  interceptCalls(engine, apiKey, (send) => promise.then(send));
  return resolve;
}

/** Sets the innermost error codes of the response. The request still takes effect. */
export function failCalls(engine: Engine, apiKey: number, error: ErrorName): () => void {
  const setErrors = (value: unknown): boolean => {
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
    if (Object.values(value).map(setErrors).includes(true)) return true;
    if ("errorCode" in value) value.errorCode = errorCode(error);
    return "errorCode" in value;
  };
  return interceptCalls(engine, apiKey, async (send) => {
    const result = structuredClone(await send());
    setErrors(result);
    return result;
  });
}
