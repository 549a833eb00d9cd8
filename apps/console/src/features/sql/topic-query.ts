import type { Search } from "../../url/search.ts";

/** The SQL page's parameters for a query of all records. The entry bundle has this file, so it imports no SQL code. */
export function topicQuerySearch(topic: string): Search {
  return { sql: `SELECT *\nFROM \`${topic}\`\nEMIT CHANGES;`, from: "earliest" };
}
