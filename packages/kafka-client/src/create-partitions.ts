import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newCreatePartitionsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, echo, passing } from "./admin-call.ts";
import { Attempts } from "./attempts.ts";

/** Increases a topic's partition count to `count`, and waits until this process sees the new partitions. */
export async function createPartitions(
  engine: Engine,
  name: string,
  count: number,
  validateOnly = false,
): Promise<void> {
  const request = newCreatePartitionsRequest({
    topics: [{ name, count, assignments: null }],
    timeoutMs: ADMIN_MS,
    validateOnly,
  });
  const attempts = new Attempts();
  const response = await controllerCall(
    engine,
    ApiKey.CreatePartitions,
    request,
    ({ results }) => passing(results[0]?.errorCode ?? 0),
    attempts,
  );
  const { errorCode = -1, errorMessage = null } = response.results[0] ?? {};
  const seenCount = () => engine.topic(name)?.partitions.length ?? 0;
  // This is also the error for a retry of a request that was applied.
  const mayBeRepeat = attempts.mayBeApplied && errorFromCode(errorCode).name === "INVALID_PARTITIONS";
  if (mayBeRepeat && (await echo(engine, () => seenCount() >= count)) && seenCount() === count) return;
  const about = `cannot increase the partition count of ${name} to ${count}`;
  attempts.checkResponse(response, about);
  check(errorCode, errorMessage, about, { topic: name });
  if (!validateOnly) await echo(engine, () => seenCount() >= count);
}
