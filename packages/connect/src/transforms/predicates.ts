import { javaPattern, javaPatternError } from "../java/pattern.ts";
import { definePredicate, type PredicatePlugin } from "../plugin/transform.ts";
import { PACKAGE } from "./key-and-value.ts";

const named = (name: string) =>
  ({ type: "predicate", name: `${PACKAGE}.predicates.${name}`, aliases: [name], version: "1.0" }) as const;

const hasHeaderKey = definePredicate({
  ...named("HasHeaderKey"),
  doc: "The record has a header of this name.",
  config: { name: { type: "string", doc: "The header name." } },
  create:
    ({ name }) =>
    ({ headers }) =>
      headers.some(({ key }) => key === name),
});

const recordIsTombstone = definePredicate({
  ...named("RecordIsTombstone"),
  doc: "The record's value is null.",
  config: {},
  create:
    () =>
    ({ value }) =>
      value.value === null,
});

const topicNameMatches = definePredicate({
  ...named("TopicNameMatches"),
  doc: "The whole topic name matches a regular expression.",
  config: { pattern: { type: "string", doc: "A Java regular expression.", check: javaPatternError } },
  create({ pattern }) {
    const regex = javaPattern(pattern);
    return ({ topic }) => regex.matches(topic);
  },
});

export const PREDICATES: readonly PredicatePlugin[] = [hasHeaderKey, recordIsTombstone, topicNameMatches];
