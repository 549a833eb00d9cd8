/** Confluent's subject name strategies. */
import { TopologyError } from "../../api/errors.ts";
import type { SubjectNameStrategy } from "../../api/registry.ts";

export type SubjectOf = Exclude<SubjectNameStrategy, string>;

export function subjectStrategy(strategy: SubjectNameStrategy = "TopicNameStrategy"): SubjectOf {
  if (typeof strategy === "function") return strategy;
  const checked = (name: string | null) => {
    if (name !== null) return name;
    throw new TopologyError(`${strategy} needs a schema with a name or title; set one, or use TopicNameStrategy`);
  };
  if (strategy === "TopicNameStrategy") return (topic, isKey) => `${topic}-${isKey ? "key" : "value"}`;
  if (strategy === "RecordNameStrategy") return (_topic, _isKey, name) => checked(name);
  if (strategy === "TopicRecordNameStrategy") return (topic, _isKey, name) => `${topic}-${checked(name)}`;
  throw new TopologyError(
    "subjectNameStrategy must be TopicNameStrategy, RecordNameStrategy, TopicRecordNameStrategy or a function; " +
      `got ${String(strategy)}`,
  );
}
