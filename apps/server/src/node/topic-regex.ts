/** RE2 regular expressions for topic subscriptions. The library is slow to load, so it is loaded on first use. */
import { createRequire } from "node:module";
import type { BrokerOptions } from "@vitrine/broker";

const require = createRequire(import.meta.url);

export const compileTopicRegex: NonNullable<BrokerOptions["compileTopicRegex"]> = (regex) => {
  const { RE2JS, RE2JSSyntaxException } = require("re2js") as typeof import("re2js");
  try {
    const compiled = RE2JS.compile(regex);
    return { ok: true, matches: (topicName) => compiled.testExact(topicName) };
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) return { ok: false, reason: error.getDescription() };
    throw error;
  }
};
