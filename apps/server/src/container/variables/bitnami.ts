/** The defaults, users and certificates of `bitnami/kafka`. */
import { ownValue } from "@vitrine/core";
import { PASSWORD_CHARACTERS_MIN } from "../../init/parse-access.ts";
import { usesSasl, usesTls } from "../../node/security/protocols.ts";
import { BITNAMI_CONFIG_DIRS, type ImageSetting } from "../image-settings.ts";
import { listenersWithoutPlainUsers, mechanismsOf, PLAIN_MODULE, setPlainEntry } from "./jaas-file.ts";
import { type Translation, VariableError } from "./translation.ts";

const DEFAULT = "the default of Bitnami's image";

export function applyBitnamiDefaults(translation: Translation): void {
  const { settings, facts } = translation;
  const hasPrefix = Object.keys(facts.env).some((name) => name.startsWith("KAFKA_CFG_") && ownValue(facts.env, name));
  const hasSasl = /SASL_/i.test(
    ["listeners", "advertised.listeners", "listener.security.protocol.map"]
      .map((name) => translation.value(name))
      .join(),
  );
  if (hasSasl && (hasPrefix || settings.has("client.users")))
    translation.setDefault("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", DEFAULT);
  // Earlier releases ignored this variable, so their data directories have another ID.
  const keepsStoredId = facts.hasCluster && !hasPrefix && !translation.value("controller.quorum.voters")?.includes(",");
  const clusterId = keepsStoredId ? undefined : translation.take("kraft.cluster.id");
  if (clusterId !== undefined) translation.setDefault("cluster.id", clusterId.value, clusterId.source);
  if (!hasPrefix) return;
  for (const { value, source } of settings.values()) {
    const other = source.replace(/^KAFKA_(CFG_)?/, (_, prefix) => (prefix ? "KAFKA_" : "KAFKA_CFG_"));
    if ((ownValue(facts.env, other)?.trim() || value) !== value)
      translation.warnings.push(`${source} overrides ${other}.`);
  }
  // Unlike Confluent's image, this one binds 9092 whichever port it advertises.
  if (/^(?:PLAINTEXT:[^,]*)?$/.test(translation.value("advertised.listeners") ?? ""))
    translation.setDefault("listeners", "PLAINTEXT://:9092", DEFAULT);
  // Otherwise the controller's port would serve clients.
  if (/\bCONTROLLER:/.test(translation.value("listeners") ?? ""))
    translation.setDefault("controller.listener.names", "CONTROLLER", DEFAULT);
}

/** Applies, rejects or reports each of Bitnami's security variables, so that none is dropped silently (CV4, CV5). */
export function applyBitnamiSecurity(translation: Translation, hasJaasFile: boolean): void {
  const allowsPlaintext = translation.facts.env["ALLOW_PLAINTEXT_LISTENER"]?.trim() ?? "";
  if (/^(?:no|false|0)$/i.test(allowsPlaintext)) {
    const open = translation.clientListeners((protocol) => protocol === "PLAINTEXT");
    const problem = `ALLOW_PLAINTEXT_LISTENER is ${allowsPlaintext}, but listener ${open.join(", ")} uses PLAINTEXT`;
    // The image accepts a plaintext listener beside a protected one.
    if (open.length > 0 && translation.clientListeners((protocol) => protocol !== "PLAINTEXT").length === 0)
      throw new VariableError(`${problem}; use SASL or TLS, or set it to yes.`);
    if (open.length > 0) translation.warnings.push(`${problem}.`);
  }
  applyUsers(translation, hasJaasFile);
  applyCertificates(translation);
}

function applyUsers(translation: Translation, hasJaasFile: boolean): void {
  const { settings, users, warnings } = translation;
  const hasUsers = settings.keys().some((name) => /^(?:client|(?:inter\.)?broker)\.(?:user|password)/.test(name));
  if (!hasUsers && settings.get("sasl.enabled.mechanisms")?.source !== DEFAULT) return;
  const listeners = translation.clientListeners(usesSasl);
  if (listeners.length === 0) return;
  const clients = new Map([
    ...takeUsers(translation, "client.users", "client.passwords"),
    ...takeUsers(translation, "broker.user", "broker.password"),
  ]);
  const brokers = takeUsers(translation, "inter.broker.user", "inter.broker.password");
  const interBroker = translation.value("inter.broker.listener.name")?.toUpperCase() ?? "INTERNAL";
  for (const listener of hasJaasFile ? [] : listenersWithoutPlainUsers(translation)) {
    const allowed = [...(listener === interBroker ? brokers : []), ...clients];
    const options = allowed.map(([name, { value }]) => `${quoted(`user_${name}`)}=${quoted(value)}`);
    setPlainEntry(translation, listener, `${PLAIN_MODULE} required ${options.join(" ")};`, "KAFKA_CLIENT_USERS");
    if (allowed.length === 0)
      warnings.push(`Listener ${listener} has no default user; set KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS.`);
  }
  const mechanisms = listeners.flatMap((listener) => mechanismsOf(translation, listener));
  if (!mechanisms.some((mechanism) => mechanism.startsWith("SCRAM"))) return;
  const brokersUseScram = translation.value("sasl.mechanism.inter.broker.protocol")?.startsWith("SCRAM");
  for (const [name, { value, source }] of new Map([...(brokersUseScram ? brokers : []), ...clients])) {
    const problem = `${source}: the password of ${name} needs at least ${PASSWORD_CHARACTERS_MIN} characters for SCRAM`;
    if (value.length >= PASSWORD_CHARACTERS_MIN) users.push({ at: source, name, password: value, role: null });
    else if (mechanisms.includes("PLAIN")) warnings.push(`${problem}, so this user can use only PLAIN.`);
    else throw new VariableError(`${problem}; choose a longer one.`);
  }
}

/** Passwords by user name. */
function takeUsers(translation: Translation, usersName: string, passwordsName: string): Map<string, ImageSetting> {
  const users = takeSecret(translation, usersName);
  const passwords = takeSecret(translation, passwordsName);
  const source = (passwords ?? users)?.source;
  if (source === undefined) return new Map();
  const split = (text: string) => (usersName === "client.users" ? (text.match(/[^,;\s]+/g) ?? []) : [text]);
  const names = split(users?.value ?? "user");
  const values = passwords === undefined ? [] : split(passwords.value);
  if (names.length !== values.length) {
    const variable = `KAFKA_${passwordsName.replaceAll(".", "_").toUpperCase()}`;
    throw new VariableError(
      `${variable} must have one password for each of ${names.join(", ")}; it has ${values.length}.`,
    );
  }
  return new Map(names.map((name, index) => [name, { value: values[index]!, source }]));
}

/** The variable, or the content of the file that its `_FILE` form names. */
function takeSecret(translation: Translation, name: string): ImageSetting | undefined {
  const [given, file] = [translation.take(name), translation.take(`${name}.file`)];
  if (file === undefined) return given;
  const value = translation.facts.readFile(file.value)?.trim();
  if (!value) throw new VariableError(`${file.source}: ${file.value} is missing or empty; mount the file there.`);
  return { value, source: file.source };
}

function applyCertificates(translation: Translation): void {
  const { settings, facts } = translation;
  for (const [name, { value, source }] of new Map(settings)) {
    const match = /^tls\.(.+\.)?client\.auth$/.exec(name);
    if (match === null) continue;
    settings.delete(name);
    translation.setDefault(`${match[1] ? `listener.name.${match[1]}` : ""}ssl.client.auth`, value, source);
  }
  const find = (file: string) =>
    BITNAMI_CONFIG_DIRS.map((dir) => `${dir}/certs/kafka.${file}`).find((path) => facts.readFile(path) !== null);
  const isPem = translation.value("tls.type")?.toUpperCase() === "PEM";
  const keyStore = find(isPem ? "keystore.pem" : "keystore.jks");
  if (keyStore === undefined || facts.isSecured || translation.clientListeners(usesTls).length === 0) return;
  translation.take("tls.type");
  const set = (name: string, value: string | null | undefined) => {
    if (value) translation.setDefault(`ssl.${name}`, value, keyStore);
  };
  const password = takeSecret(translation, "certificate.password")?.value;
  set("client.auth", "required");
  set("key.password", password);
  set(
    "truststore.location",
    translation.take("tls.truststore.file")?.value ?? find(`truststore.${isPem ? "pem" : "jks"}`),
  );
  for (const store of ["keystore", "truststore"]) {
    // Since Java 9, keytool writes PKCS12 even to a file named .jks.
    set(`${store}.type`, isPem ? "PEM" : "PKCS12");
    if (!isPem) set(`${store}.password`, password);
  }
  if (!isPem) set("keystore.location", keyStore);
  if (settings.has("ssl.keystore.location")) return;
  set("keystore.certificate.chain", facts.readFile(keyStore));
  set("keystore.key", facts.readFile(keyStore.replace(/pem$/, "key")));
}

const quoted = (text: string) => `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
