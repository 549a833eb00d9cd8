/** Parses the clusters to attach from the command line: `host:9092`, or several as `prod=host:9092`. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { CLUSTER_COLOURS, type ClusterColour } from "@vitrine/core";
import type { KafkaAddress } from "@vitrine/kafka-client/network-engine";
import {
  type ClientProperties,
  parseServers,
  readClientProperties,
  type ReadProperties,
  readSignInProperties,
  type SignInProperties,
} from "@vitrine/kafka-client/network-engine/client-properties";
import { type Outcome, failure } from "../outcome.ts";

/** One attached cluster. Must be serializable, because it is sent to the gateway process. */
export interface AttachedSpec {
  /** Used in paths and in the console; null for a single unnamed cluster. */
  readonly name: string | null;
  readonly colour: ClusterColour | null;
  readonly bootstrap: readonly KafkaAddress[];
  /** Absolute path of the Kafka client properties file. */
  readonly commandConfig: string | null;
  readonly readOnly: boolean;
}

/** The options as parsed by commander. */
export interface RawAttachedOptions {
  /** `NAME=FILE` for one cluster, or `FILE` for all others. */
  readonly commandConfig?: readonly string[];
  /** `NAME=COLOUR` */
  readonly colour?: readonly string[];
  /** Applies to all attached clusters. */
  readonly readOnly?: boolean;
}

/** Reads and validates the file of one cluster. */
type ReadFile = (file: string | null) => Outcome<unknown>;

/** The name of the cluster that `vitrine up` starts, when it also serves attached clusters. */
export const OWN_NAME = "local";
export const OWN_COLOUR: ClusterColour = "green";

const CLUSTERS_MAX = 32;
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,59}$/;

/** Parses the clusters of `vitrine up --attach`. */
export function parseAttachFlags(
  clusters: readonly string[],
  raw: RawAttachedOptions,
): Outcome<readonly AttachedSpec[]> {
  if (raw.readOnly === true && clusters.length === 0)
    return failure("--read-only applies only to clusters given by --attach; the local cluster is always writable.");
  return parseAttached(clusters, raw, new Map([[OWN_NAME, OWN_COLOUR]]));
}

/** `taken` holds the names that are already in use, with their colours. */
export function parseAttached(
  clusters: readonly string[],
  raw: RawAttachedOptions,
  taken: ReadonlyMap<string, ClusterColour> = new Map(),
  readFile: ReadFile = readProperties,
): Outcome<readonly AttachedSpec[]> {
  const specs = new Map<string | null, AttachedSpec>();
  const colours = new Map(taken);
  const chosen = byName(raw.colour ?? []);
  const files = byName(raw.commandConfig ?? []);
  if (clusters.length > CLUSTERS_MAX)
    return failure(`At most ${CLUSTERS_MAX} clusters can be attached at once, not ${clusters.length}.`);
  for (const text of clusters) {
    const [, given = null, servers = text] = /^([^=]*)=(.*)$/.exec(text) ?? [];
    if (given === null && clusters.length + taken.size > 1)
      return failure(`Each cluster needs a name when several are served, such as prod=${servers}.`);
    if (given !== null && !NAME.test(given))
      return failure(
        `Invalid cluster name in ${text}: use up to 60 letters, digits, dots, - and _, as in prod=host:9092.`,
      );
    if (specs.has(given) || taken.has(given ?? ""))
      return failure(`The cluster name ${given} is already in use; choose another name for ${servers}.`);
    const bootstrap = parseServers(servers);
    if (bootstrap === null)
      return failure(`Invalid bootstrap servers ${servers}: expected a list such as host:9092,host:9093.`);
    const file = files.get(given) ?? files.get(null);
    const properties = readFile(file ?? null);
    if (!properties.ok) return properties;
    const colour = colourOf(given, chosen.get(given), [...colours.values()]);
    if (!colour.ok) return colour;
    if (given !== null && colour.value !== null) colours.set(given, colour.value);
    const commandConfig = file === undefined ? null : resolve(file);
    specs.set(given, { name: given, colour: colour.value, bootstrap, commandConfig, readOnly: raw.readOnly === true });
  }
  for (const [option, names] of [["--command-config", files.keys()] as const, ["--colour", chosen.keys()] as const])
    for (const name of names)
      if (name !== null && !specs.has(name))
        return failure(`${option} refers to ${name}, but no attached cluster has that name.`);
  return { ok: true, value: [...specs.values()] };
}

/** Parses `NAME=VALUE` items; an item without a name has the key null. */
function byName(items: readonly string[]): ReadonlyMap<string | null, string> {
  return new Map(
    items.map((item) => {
      const [, name = null, value = item] = /^([A-Za-z0-9][A-Za-z0-9._-]*)=(.*)$/.exec(item) ?? [];
      return [name, value];
    }),
  );
}

/** Red is reserved for production. Other colours are assigned in order, and are not repeated until all are used. */
function colourOf(
  name: string | null,
  chosen: string | undefined,
  taken: readonly ClusterColour[],
): Outcome<ClusterColour | null> {
  if (chosen !== undefined) {
    const colour = CLUSTER_COLOURS.find((one) => one === chosen);
    return colour === undefined
      ? failure(
          `--colour must be one of ${CLUSTER_COLOURS.join(", ")}, as in --colour ${name ?? "prod"}=red, not ${chosen}.`,
        )
      : { ok: true, value: colour };
  }
  if (name === null) return { ok: true, value: null };
  const wanted = /^prod/i.test(name) ? (["red"] as const) : [];
  const free = [...wanted, ...CLUSTER_COLOURS.filter((one) => one !== "red")].find((one) => !taken.includes(one));
  return { ok: true, value: free ?? "grey" };
}

/** Reads a Kafka client properties file. Without a file, neither TLS nor SASL is used. */
export function readProperties(file: string | null | undefined): Outcome<ClientProperties> {
  if (file === undefined || file === null) return { ok: true, value: { auth: null, tls: null } };
  return readCommandConfig(file, readClientProperties);
}

/** Reads the file for `attach --secure`, which needs SASL and may have no credentials. */
export function readSignIn(file: string | null): Outcome<SignInProperties> {
  if (file !== null) return readCommandConfig(file, readSignInProperties);
  return failure(
    "--secure needs a --command-config file for each cluster, with security.protocol=SASL_SSL and sasl.mechanism: " +
      "without SASL, a cluster cannot identify the users who sign in.",
  );
}

function readCommandConfig<Value>(file: string, parse: (text: string) => ReadProperties<Value>): Outcome<Value> {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    return failure(
      `--command-config ${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
  const read = parse(text);
  return read.ok ? read : failure(`--command-config ${file}: ${read.message}`);
}
