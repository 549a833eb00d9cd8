/** Selects topics by name or pattern. */
import { compareText, errorMessageOf, portableSyntax } from "@vitrine/core";
import { type Admin, checkName, fail, failureOf, isRetriable } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { CommandError } from "@vitrine/app-server/command-error";

/** A Java regular expression that must match the whole name. */
export function topicPattern(source: string): RegExp {
  try {
    return new RegExp(`^(?:${portableSyntax(source)})$`, "u");
  } catch (error) {
    throw new CommandError(`'${source}' is not a valid topic pattern: ${errorMessageOf(error)}.`);
  }
}

/** Ordered by name. */
export async function allTopics({ engine }: Admin): Promise<TopicInfo[]> {
  if (!(await engine.loadTopics(null)))
    fail(failureOf("BROKER_NOT_AVAILABLE", engine.outage()?.reason ?? "no broker is responding"));
  return [...engine.topics()].toSorted((a, b) => compareText(a.name, b.name));
}

/** Requests the topic's metadata as a Java client does, which may create it. Returns null while it does not exist. */
export async function requestTopic(admin: Admin, name: string, allowAutoCreation: boolean): Promise<TopicInfo | null> {
  checkName(name);
  try {
    await admin.engine.loadTopics([name]);
    if (admin.engine.topic(name) === undefined) {
      const error = await admin.topicError(name, { allowAutoCreation });
      admin.engine.refreshMetadata([name], "retry");
      if (error !== "NONE") fail(failureOf(error, `cannot use topic ${name}: ${error}`));
    }
  } catch (error) {
    if (!isRetriable(error)) throw error;
  }
  return admin.engine.topic(name) ?? null;
}
