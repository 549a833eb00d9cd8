/** `vitrine bundle`: writes a directory for each host of a secured cluster, and one for its operator. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { restoreBundle } from "../backup/restore-bundle.ts";
import { refusalToChangeBackup } from "../backup/restore-mark.ts";
import { quoted } from "../command-name.ts";
import { readIfExists } from "../data-directory/atomic-file.ts";
import { readAdminFile } from "../node/security/admin-file.ts";
import { ignoreInGit } from "../node/git-ignore.ts";
import { newClusterFile } from "../data-directory/cluster-file.ts";
import { randomIdentity } from "../data-directory/data-directory.ts";
import { describeDirectory, startAdvice } from "../data-directory/directory-advice.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { setStrayClusterAside } from "../data-directory/stray-cluster.ts";
import { SYSTEMD_UNIT, UNIT_FILE } from "../host/systemd-unit.ts";
import { INSTALLATION } from "../installation.ts";
import { hostPort } from "../layout/layout.ts";
import { failCommand, type Outcome } from "../outcome.ts";
import { BROKERS_MAX, isAdvertisable, parseUpOptions } from "../up/up-options.ts";
import { chosenPassword, newAdmin, writeAdminFile, writeClientFiles } from "./administrator.ts";
import { changeNames, changesFor, namesInstructions } from "./bundle-names.ts";
import {
  type Bundle,
  directoryOf,
  hostConfigs,
  hostsOf,
  inheritSettings,
  portsOf,
  SECRET_FILE,
} from "./bundle-plan.ts";
import { issueKeyStore, openAuthority } from "./node-certificates.ts";
import { planSecureSettings, type Settings } from "./secure-settings.ts";
import { GATEWAY_NAME, makePrivateDirectory, securityFiles, writePrivate } from "./security-files.ts";
import { parseHttpAccessOptions } from "../server-options.ts";

export const OPERATOR = "operator";

export interface RawBundleOptions {
  readonly host?: readonly string[];
  readonly addHost?: readonly string[];
  readonly out: string;
  readonly port?: string;
  readonly allowedHost?: readonly string[];
  readonly removeAllowedHost?: readonly string[];
  readonly adminPasswordFile?: string;
  readonly backdate?: boolean;
}

export async function bundle(raw: RawBundleOptions): Promise<void> {
  try {
    // Not in `writeBundle`, which the backup itself calls to complete its copy.
    const out = recognizeDirectory(raw.out);
    if (out.kind === "incomplete-backup") return failCommand(`${describeDirectory(out)}. ${startAdvice(out)}`);
    const refusal = refusalToChangeBackup(out.path);
    if (refusal !== null) return failCommand(refusal);
    process.stdout.write(await writeBundle(raw));
  } catch (error) {
    failCommand(errorMessageOf(error));
  }
}

/** Returns the instructions for the user. */
export async function writeBundle(raw: RawBundleOptions): Promise<string> {
  const operator = resolve(raw.out, OPERATOR);
  const bundleFile = join(operator, "bundle.json");
  const stored = readIfExists(bundleFile);
  const known = stored === null ? null : parseBundle(stored, bundleFile);
  if (known === null) checkNotPartOfBundle(raw.out);
  const change = raw.addHost ? "--add-host" : raw.removeAllowedHost && "--remove-allowed-host";
  if (known === null && change)
    throw new Error(`${change} needs the cluster's bundle in --out, but ${bundleFile} does not exist.`);
  if (known === null && existsSync(raw.out) && readdirSync(raw.out).length > 0)
    throw new Error(`${raw.out} is not empty and has no ${OPERATOR}/bundle.json; choose a new directory for --out.`);
  const plan = planBundle(raw, known);
  const password = chosenPassword(raw.adminPasswordFile ?? null);
  const files = securityFiles(operator);
  if (raw.adminPasswordFile && existsSync(files.admin) && password !== readAdminFile(files.admin).password)
    throw new Error("--admin-password-file applies only to a new bundle; use `vitrine reset-password` to change it.");
  const hasNewNames = known !== null && plan.allowedHosts.join() !== known.allowedHosts.join();
  if (raw.addHost && hasNewNames)
    throw new Error("--add-host leaves the other hosts unchanged; add or remove the names in a separate run.");
  if ((change || hasNewNames) && !(existsSync(files.authority) && existsSync(files.authorityKey)))
    throw new Error(
      `${change ?? "--allowed-host"} needs the CA that the hosts trust; restore ${files.authority} and its key.`,
    );
  const setsNames = known !== null && !raw.addHost && (raw.allowedHost ?? raw.removeAllowedHost) !== undefined;
  const firstHost = join(raw.out, directoryOf(plan.hosts[0]!));
  const inherited = raw.addHost && ["broker.json", "gateway.json"].map((name) => readSettings(join(firstHost, name)));
  const written = hostsOf(plan).slice(-(raw.addHost ?? plan.hosts).length);

  const parts = ["", OPERATOR, ...hostsOf(plan).map(({ name }) => directoryOf(name))];
  for (const notice of parts.map((part) => setStrayClusterAside(join(raw.out, part))))
    if (notice !== null) process.stderr.write(`${notice}\n`);
  const restored = known === null ? [] : await restoreBundle(raw.out, known, files);
  mkdirSync(raw.out, { recursive: true });
  makePrivateDirectory(files.directory);
  ignoreInGit(operator, ["*"]);
  writePrivate(bundleFile, jsonOf(plan));
  const authority = await openAuthority(files, plan.clusterId);
  if (!existsSync(files.admin)) writeAdminFile(files.admin, newAdmin(password));
  writePrivate(files.trust, authority.certificate);
  writeClientFiles(files, readAdminFile(files.admin));

  const { settings } = valueOf(planSecureSettings(new Map()));
  for (const { id, name: host } of written) {
    const directory = join(raw.out, directoryOf(host));
    const own = securityFiles(directory);
    makePrivateDirectory(own.directory);
    ignoreInGit(directory, ["*"]);
    for (const file of ["authority", "trust", "admin"] as const)
      writePrivate(own[file], readFileSync(files[file], "utf8"));
    for (const name of [`node-${id}`, GATEWAY_NAME])
      writePrivate(
        own.keyStoreOf(name),
        await issueKeyStore(authority, name, [host, ...plan.allowedHosts], raw.backdate),
      );
    writePrivate(own.allowedHosts, jsonOf(changesFor(plan, host)));
    writePrivate(join(directory, SECRET_FILE), `${plan.secret}\n`);
    const { broker, gateway } = hostConfigs(plan, id, settings);
    const textOf = (config: Settings, at: number) =>
      jsonOf(inherited ? inheritSettings(inherited[at]!, config) : config);
    const texts = { "broker.json": textOf(broker, 0), "gateway.json": textOf(gateway, 1), [UNIT_FILE]: SYSTEMD_UNIT };
    for (const [name, text] of Object.entries(texts)) {
      const path = join(directory, name);
      // The user may have added settings.
      if (!existsSync(path)) writePrivate(path, text);
    }
  }
  if (raw.addHost)
    return [
      ...restored,
      ...written.map(({ id, name }) => `Added ${join(raw.out, directoryOf(name))} (node ${id}, not a voter).`),
      `The settings are those in ${firstHost}, without a rack. The running hosts need no change.`,
      "Copy the directory to its host as DIR, and run there:",
      "  vitrine host DIR",
      "  vitrine brokers balance --data-dir DIR\n",
    ].join("\n");
  if (restored.length > 0)
    return `${restored.join("\n")}\nTo install it, stop all hosts, and give each its directory from ${raw.out}.\n`;
  if (setsNames) return namesInstructions(plan, raw.out, operator);
  return known === null ? instructions(plan, raw.out) : renewalInstructions(raw.out);
}

function checkNotPartOfBundle(out: string): void {
  const directory = recognizeDirectory(out);
  if (directory.kind !== "operator" && directory.kind !== "host") return;
  const parent = recognizeDirectory(dirname(directory.path));
  const advice = parent.kind.startsWith("bundle")
    ? `Run \`${INSTALLATION.command} bundle --out ${quoted(parent.path)}\``
    : `--out must be the directory that contains ${OPERATOR}, or a new one`;
  throw new Error(`${describeDirectory(directory)}. ${advice}.`);
}

function readSettings(path: string): Settings {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as Settings;
  } catch {
    // A JSON error may quote a password.
    throw new Error(`This change needs the settings in ${path}, which is missing or invalid; copy it from its host.`);
  }
}

const hostName = (given: string) => given.replace(/^\[(.*)\]$/, "$1").toLowerCase();

function withHosts(present: readonly string[], added: readonly string[], flag: string): string[] {
  for (const [index, host] of added.entries()) {
    if (!isAdvertisable(host) || host === OPERATOR)
      throw new Error(`${flag} must be a host name or IP address without scheme or port, not ${host}.`);
    if (added.indexOf(host) !== index) throw new Error(`${flag} ${host} is given twice; each host runs one broker.`);
    if (present.includes(host)) throw new Error(`${host} is already in the bundle; start a new copy of its directory.`);
  }
  return [...present, ...added];
}

function planBundle(raw: RawBundleOptions, known: Bundle | null): Bundle {
  const hosts = raw.host?.map(hostName) ?? known?.hosts ?? [];
  const { port } = valueOf(parseUpOptions({ port: raw.port ?? String(known?.port ?? 8080) }));
  const { allowedHosts } = valueOf(parseHttpAccessOptions(raw));
  const names = changeNames(known ?? { allowedHosts: [] }, allowedHosts, raw.removeAllowedHost ?? []);
  const fixed = { hosts, port };
  if (known !== null) {
    if (JSON.stringify({ ...known, ...fixed }) === JSON.stringify(known))
      return { ...known, ...names, hosts: withHosts(hosts, raw.addHost?.map(hostName) ?? [], "--add-host") };
    throw new Error(
      `The bundle in ${raw.out} is for ${known.hosts.join(", ")} on port ${known.port}, and its voters and ports ` +
        "cannot change; pass only --out to renew its certificates, use --allowed-host to add a load balancer's name " +
        "or --add-host to add a broker, or choose another --out for a new cluster and copy the data with `vitrine move`.",
    );
  }
  if (hosts.length === 0 || hosts.length > BROKERS_MAX)
    throw new Error(`Name 1 to ${BROKERS_MAX} hosts, for example: --host a.example --host b.example --host c.example`);
  if (port === 0) throw new Error("--port must not be 0, because the hosts need to know each other's ports.");
  const { clusterId, secret, voters } = newClusterFile({ brokers: hosts.length, controllers: 0 }, randomIdentity());
  return { clusterId, secret, voters, ...fixed, ...names, hosts: withHosts([], hosts, "--host") };
}

export function parseBundle(text: string, path: string): Bundle {
  try {
    const parsed = JSON.parse(text) as Bundle;
    if (parsed.clusterId && parsed.secret && parsed.hosts.length > 0 && parsed.voters.length > 0) return parsed;
  } catch {
    // A JSON error would quote the secret.
  }
  throw new Error(`${path} is damaged; restore it from a backup.`);
}

function instructions(plan: Bundle, out: string): string {
  const files = securityFiles(join(out, OPERATOR));
  const ports = portsOf(plan);
  const bootstrap = plan.hosts.map((host) => hostPort(host, ports.kafka)).join(",");
  const tolerated = Math.floor((plan.voters.length - 1) / 2);
  return [
    "Copy each directory to its host:",
    ...plan.hosts.map(
      (host, at) =>
        `  ${join(out, directoryOf(host))}  (node ${at + 1}${plan.voters.includes(at + 1) ? ", voter" : ""})`,
    ),
    ...(tolerated === 0
      ? ["With fewer than three hosts, the cluster stops when the first host fails. Voters cannot be added later."]
      : []),
    "",
    "On every host, in any order; the cluster forms once all voters are running:",
    "  vitrine host DIR",
    `With systemd, use /var/lib/vitrine as DIR, create the user vitrine, and install DIR/${UNIT_FILE}.`,
    "",
    `Clients use ports ${ports.kafka} (Kafka), ${plan.port} (console), ${plan.port + 1}, ${plan.port + 3} and ` +
      `${plan.port + 8}.`,
    `The hosts also use ${ports.peer}, ${ports.internal} and ${ports.http} between each other.`,
    "",
    `Keep ${join(out, OPERATOR)} private. It has the CA's key, and the password of admin in ${files.admin}.`,
    `  curl -K ${files.curlConfig} https://${hostPort(plan.hosts[0]!, plan.port)}/brokers`,
    `  kcat -F ${files.librdkafkaProperties} -b ${bootstrap} -L`,
    `  kafka-topics.sh --command-config ${files.clientProperties} --bootstrap-server ${bootstrap} --list`,
    "",
  ].join("\n");
}

function renewalInstructions(out: string): string {
  return (
    `Renewed the certificates in ${out}. The cluster ID and the configuration files are unchanged.\n` +
    "Copy each host's security directory to it; running processes reload their certificates.\n"
  );
}

function valueOf<Value>(outcome: Outcome<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.message);
  return outcome.value;
}

export const jsonOf = (value: object) => `${JSON.stringify(value, null, 2)}\n`;
