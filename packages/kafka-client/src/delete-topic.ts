/** Deletes a topic and waits until this process's metadata reflects the deletion. */
import { errorFromCode, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newDeleteTopicsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, echo, passing } from "./admin-call.ts";
import { Attempts } from "./attempts.ts";

/** False: there is none of that name, and no attempt can have deleted it. Fails where it cannot be deleted. */
export async function deleteTopic(engine: Engine, name: string): Promise<boolean> {
  const body = newDeleteTopicsRequest({
    topics: [{ name, topicId: ZERO_UUID }],
    topicNames: [name],
    timeoutMs: ADMIN_MS,
  });
  await engine.loadTopics?.([name]);
  const known = engine.topic(name);
  const attempts = new Attempts();
  const answer = await controllerCall(
    engine,
    ApiKey.DeleteTopics,
    body,
    (r) => passing(r.responses[0]?.errorCode ?? 0),
    attempts,
  );
  const [result] = answer.responses;
  if (errorFromCode(result?.errorCode ?? -1).name !== "UNKNOWN_TOPIC_OR_PARTITION") {
    attempts.checkResponse(answer, `cannot delete topic ${name}`);
    check(result?.errorCode ?? -1, result?.errorMessage ?? null, `cannot delete topic ${name}`, { topic: name });
  } else if (!attempts.mayBeApplied) return false;
  if (known !== undefined) await echo(engine, () => engine.topic(name)?.topicId !== known.topicId);
  return true;
}
