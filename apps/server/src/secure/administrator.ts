/** The first administrator's file, and the client files that contain its password. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { generatePassword } from "@vitrine/security/authentication";
import type { AdminFile } from "../node/security/admin-file.ts";
import { errorCodeOf } from "../outcome.ts";
import { ADMIN_USERNAME, PASSWORD_VARIABLE, type SecurityFiles, writePrivate } from "./security-files.ts";

const PASSWORD = /^(?!\s)\P{Cc}{8,1000}(?<!\s)$/u;

/** The password in the given file or in the environment; null if there is neither. Throws a message for the user. */
export function chosenPassword(file: string | null): string | null {
  let password = process.env[PASSWORD_VARIABLE] || null;
  try {
    if (file !== null) password = readFileSync(file, "utf8").replace(/\r?\n$/, "");
  } catch (error) {
    throw new Error(`Cannot read the password file ${file} (${errorCodeOf(error)}).`, { cause: error });
  }
  if (password === null || PASSWORD.test(password)) return password;
  throw new Error(
    `The password in ${file ?? PASSWORD_VARIABLE} must be one line of 8 to 1000 characters that does not begin or ` +
      "end with a space.",
  );
}

export function newAdmin(password: string | null): AdminFile {
  return { username: ADMIN_USERNAME, password: password ?? generatePassword(), id: randomBytes(16).toString("hex") };
}

export function writeAdminFile(path: string, admin: AdminFile): void {
  writePrivate(path, `${JSON.stringify(admin, null, 2)}\n`);
}

/** The Java file embeds the CA, so that it can be copied to another machine without ca.pem. */
export function writeClientFiles(files: SecurityFiles, { username, password }: AdminFile): void {
  const login = `username=${quoted(username)} password=${quoted(password)}`;
  const certificates = readFileSync(files.trust, "utf8").trim().split(/\r?\n/).join(" \\\n  ");
  const write = (path: string, lines: readonly string[]) => writePrivate(path, `${lines.join("\n")}\n`);
  write(files.clientProperties, [
    "security.protocol=SASL_SSL",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required ${javaEscaped(login)};`,
    "ssl.truststore.type=PEM",
    `ssl.truststore.certificates=${certificates}`,
  ]);
  write(files.librdkafkaProperties, [
    "security.protocol=SASL_SSL",
    "sasl.mechanisms=SCRAM-SHA-512",
    `sasl.username=${username}`,
    `sasl.password=${password}`,
    `ssl.ca.location=${files.trust}`,
  ]);
  write(files.curlConfig, [`cacert = ${quoted(files.trust)}`, `user = ${quoted(`${username}:${password}`)}`]);
}

/** JAAS and curl have the same syntax for strings. */
const quoted = (text: string) => `"${text.replaceAll(/["\\]/g, "\\$&")}"`;

/** Java reads properties files as Latin-1. */
const javaEscaped = (text: string) =>
  text
    .replaceAll("\\", "\\\\")
    .replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
