/** CV4: reads the PLAIN users of a JAAS file. */
import { itemsOf, listenerSettings, overrideOf, usesSasl } from "../../node/security/protocols.ts";
import { BITNAMI_CONFIG_DIRS } from "../image-settings.ts";
import { type Translation, VariableError } from "./translation.ts";

const OPTION = /-Djava\.security\.auth\.login\.config==?(?:file:)?["']?([^\s"']+)/g;
/** Comments, strings, punctuation and words. The last alternative is a quote that is not closed. */
const TOKEN = /\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|[{};=]|[^\s{};="']+|["']/g;

/** Returns whether there is a JAAS file. */
export function applyJaasFile(translation: Translation): boolean {
  const { facts, warnings } = translation;
  // Confluent's image also passes EXTRA_ARGS to the JVM, before KAFKA_OPTS. The last option wins.
  const jvmOptions = `${facts.env["EXTRA_ARGS"] ?? ""} ${translation.value("opts") ?? ""}`;
  const path =
    [...jvmOptions.matchAll(OPTION)].at(-1)?.[1] ??
    BITNAMI_CONFIG_DIRS.map((dir) => `${dir}/kafka_jaas.conf`).find((file) => facts.readFile(file) !== null);
  if (path === undefined) return false;
  // Otherwise the file has only credentials for ZooKeeper or other brokers, which Vitrine does not need.
  const listeners = listenersWithoutPlainUsers(translation);
  if (listeners.length === 0) return true;
  const source = `The JAAS file ${path}`;
  const text = facts.readFile(path);
  if (text === null) {
    if (!facts.hasCluster && !facts.isSecured) throw new VariableError(`${source} does not exist; mount it there.`);
    // An existing volume must still start, and PLAIN also accepts the cluster's stored users.
    warnings.push(`${source} does not exist, so its users cannot authenticate; mount it there.`);
    return true;
  }
  const sections = parseJaas(text, source);
  for (const listener of listeners) {
    const own = `${listener.toLowerCase()}.KafkaServer`;
    const entries = sections.get(own) ?? sections.get("KafkaServer");
    if (entries === undefined)
      throw new VariableError(`${source} has no section for listener ${listener}; add KafkaServer or ${own}.`);
    const plain = entries.find((entry) => entry.startsWith(`${PLAIN_MODULE} `));
    if (plain !== undefined) setPlainEntry(translation, listener, `${plain};`, source);
    else warnings.push(`${source} defines no users for listener ${listener}: Vitrine reads only PlainLoginModule.`);
  }
  const opts = translation.take("opts");
  if (opts !== undefined && /\w/.test(opts.value.replaceAll(OPTION, "")))
    translation.setDefault("opts", opts.value, `${opts.source} (except its JAAS file)`);
  return true;
}

export const PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";

export function mechanismsOf(translation: Translation, listener: string): string[] {
  return itemsOf(listenerSettings(translation.properties(), listener)("sasl.enabled.mechanisms"));
}

export function listenersWithoutPlainUsers(translation: Translation): string[] {
  return translation
    .clientListeners(usesSasl)
    .filter((name) => mechanismsOf(translation, name).includes("PLAIN"))
    .filter((name) => overrideOf(translation.properties(), `${name}.PLAIN`, "sasl.jaas.config") === undefined);
}

export function setPlainEntry(translation: Translation, listener: string, entry: string, source: string): void {
  translation.setDefault(`listener.name.${listener.toLowerCase()}.plain.sasl.jaas.config`, entry, source);
}

/** The `KafkaClient` entry, which Java clients use if `sasl.jaas.config` is not set. */
export function clientJaasEntry(jvmOptions: string, readFile: (path: string) => string): string | undefined {
  const path = [...jvmOptions.matchAll(OPTION)].at(-1)?.[1];
  return path === undefined ? undefined : parseJaas(readFile(path), path).get("KafkaClient")?.[0];
}

/** The login module entries of each section, without comments. */
function parseJaas(text: string, source: string): Map<string, string[]> {
  const invalid = (index: number, fix = 'expected NAME { MODULE required OPTION="VALUE"; };') =>
    new VariableError(`${source} is invalid at line ${text.slice(0, index).split("\n").length}: ${fix}`);
  const sections = new Map<string, string[]>();
  let entries: string[] | null = null;
  let words: string[] = [];
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (/^\/[/*]/.test(token)) continue;
    if (token === "{" && entries === null && words.length === 1) sections.set(words.pop()!, (entries = []));
    else if (token === "}" && entries !== null && words.length === 0) entries = null;
    else if (/^[{}"']$/.test(token)) throw invalid(index);
    // Java substitutes a system property, so the placeholder must not become the password.
    else if (/\$\{.+\}/.test(token) && words.at(-2)?.includes("user_"))
      throw invalid(index, "Vitrine does not substitute system properties; write the password instead.");
    else if (token !== ";") words.push(token);
    else {
      entries?.push(words.join(" "));
      words = [];
    }
  }
  if (entries !== null || words.length > 0) throw invalid(text.trimEnd().length);
  return sections;
}
