/** The part of the start-up summary that shows how to connect to a secured cluster. It refers to files. No I/O. */
import { dirname, relative } from "node:path";
import type { ReadySecurity } from "../up/ready-file.ts";
import { securityFiles } from "./security-files.ts";

/** `showPassword`: the password is new, and the output is a terminal. */
export function signInLine(security: ReadySecurity, showPassword: boolean): string {
  const { username, password } = security;
  const admin = pathsOf(security).admin;
  if (password === undefined)
    return `${username}, whose password was changed; the files below have the old one (see vitrine reset-password)`;
  return showPassword ? `${username} / ${password}  (also in ${admin})` : `${username}, with the password in ${admin}`;
}

export function curlCommand(security: ReadySecurity): string {
  return `curl -K ${pathsOf(security).curlConfig}`;
}

export function clientLines(security: ReadySecurity, bootstrap: string): readonly string[] {
  const { librdkafka, java, trust } = pathsOf(security);
  const raw = (path: string) => JSON.stringify(shortest(path));
  const files = filesOf(security);
  return [
    `    kcat -F ${librdkafka} -b ${bootstrap} -L`,
    `    kafka-topics.sh --command-config ${java} --bootstrap-server ${bootstrap} --list`,
    "",
    `  Clients use SASL_SSL with SCRAM-SHA-512 or SCRAM-SHA-256, and trust ${trust}:`,
    `    Python   Producer({"bootstrap.servers": "${bootstrap}",`,
    `               **dict(line.rstrip("\\n").split("=", 1) for line in open(${raw(files.librdkafkaProperties)}))})`,
    `    Node.js  new Producer({ clientId: "app", bootstrapBrokers: ["${bootstrap}"], // @platformatic/kafka`,
    `               tls: { ca: fs.readFileSync(${raw(files.trust)}) },`,
    `               sasl: { mechanism: "SCRAM-SHA-512", ...JSON.parse(fs.readFileSync(${raw(files.admin)})) } })`,
  ];
}

const filesOf = ({ ca_file: trust }: ReadySecurity) => securityFiles(dirname(dirname(trust)));

function pathsOf(security: ReadySecurity) {
  const files = filesOf(security);
  return {
    admin: shellPath(files.admin),
    trust: shellPath(files.trust),
    curlConfig: shellPath(files.curlConfig),
    librdkafka: shellPath(files.librdkafkaProperties),
    java: shellPath(files.clientProperties),
  };
}

function shortest(path: string): string {
  const fromHere = relative(".", path);
  return fromHere.startsWith("..") ? path : fromHere;
}

export function shellPath(path: string): string {
  const short = shortest(path);
  return /[^\w./:\\-]/.test(short) ? `"${short}"` : short;
}
