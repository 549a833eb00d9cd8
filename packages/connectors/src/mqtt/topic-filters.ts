/** MQTT topic names and filters (MQTT 3.1.1, section 4.7). */

const TOPIC_BYTES_MAX = 65_535;
/** A topic with this many levels is matched by 767 filters. */
const LEVELS_MAX = 8;
/** Brokers may close the connection when a topic contains one of these. */
const FORBIDDEN = /[\p{Cc}\p{Noncharacter_Code_Point}]/u;

const isValidText = (text: string) =>
  text !== "" && !FORBIDDEN.test(text) && Buffer.byteLength(text) <= TOPIC_BYTES_MAX;

export function isValidTopic(topic: string): boolean {
  return isValidText(topic) && !/[+#]/.test(topic);
}

export function isValidFilter(filter: string): boolean {
  const isValidLevel = (level: string, i: number, { length }: readonly string[]) =>
    level === "+" || (level === "#" && i === length - 1) || !/[+#]/.test(level);
  return isValidText(filter) && filter.split("/").every(isValidLevel);
}

/** Whether a broker may deliver `topic` because of this subscription. */
export function matchesFilter(subscription: string, topic: string): boolean {
  const filter = subscription.replace(/^\$(?:share\/[^/]+|queue|exclusive|local)\//, "");
  // RabbitMQ treats dots as slashes.
  return matches(filter, topic) || (filter.includes(".") && matches(filter.replaceAll(".", "/"), topic));
}

function matches(filter: string, topic: string): boolean {
  if (topic.startsWith("$") && /^[+#]/.test(filter)) return false;
  const [wanted, levels] = [filter.split("/"), topic.split("/")];
  for (const [i, level] of wanted.entries()) {
    if (level === "#") return true;
    if (i >= levels.length || (level !== "+" && level !== levels[i])) return false;
  }
  return wanted.length === levels.length;
}

/** The filters that match `topic`; for a very deep topic only those that end with `#`, and the topic itself. */
export function filtersMatching(topic: string): string[] {
  const levels = topic.split("/");
  const filters = ["#", topic];
  let prefixes = [""];
  for (const level of levels.slice(0, LEVELS_MAX)) {
    prefixes = prefixes.flatMap((prefix) => [`${prefix}${level}/`, `${prefix}+/`]);
    filters.push(...prefixes.map((prefix) => `${prefix}#`));
  }
  if (levels.length <= LEVELS_MAX) filters.push(...prefixes.map((prefix) => prefix.slice(0, -1)));
  return [...new Set(filters)].filter((filter) => isValidFilter(filter) && matches(filter, topic));
}
