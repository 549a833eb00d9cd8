/** `vitrine container`: the container image's entry point. Runs one node, configured like `apache/kafka`. */
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { objectOf } from "@vitrine/core";
import { refusalOfUp } from "../data-directory/refusal-of-up.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { checkVariableNames, environmentSettings } from "../node/config.ts";
import { variableOf } from "../node/setting-variables.ts";
import { createProgress } from "../up/progress.ts";
import { forgetSettings, recallSettings } from "../up/recall-settings.ts";
import type { RawUpOptions } from "../up/up-options.ts";
import { up } from "../up/up.ts";
import { planContainer } from "./container-plan.ts";
import { planMember } from "./member/member-plan.ts";
import { SECRET_VARIABLE } from "./member/member-security.ts";
import { readVolume } from "./member/member-volume.ts";
import { withReadyLines } from "./ready-lines.ts";
import { readVariables } from "./variables/read-variables.ts";
import { lockVolume } from "./volume-lock.ts";

export async function runContainer(given: RawUpOptions): Promise<void> {
  const output = createProgress(process.stdout, process.stderr, given.json ?? false);
  const progress = given.json ? output : withReadyLines(output);
  const fail = (message: string) => {
    progress.fail(message);
    process.exitCode = 1;
  };
  const variable = process.env["VITRINE_SECURE"]?.trim().toLowerCase() || "false";
  if (variable !== "true" && variable !== "false")
    return fail(`VITRINE_SECURE must be true or false, not ${variable}.`);
  const read = readVariables(given, variable === "true");
  if (!read.ok) return fail(read.message);
  const { settings, options: raw, warnings } = read.value;
  const plan = planContainer(settings, raw.advertisedHost !== undefined);
  if (!plan.ok) return fail(plan.message);
  const { dataDir, clusterId, nodeId, properties, ignored } = plan.value;
  // Starting empty beside Kafka's files would look like data loss.
  if (existsSync(join(dataDir, "meta.properties"))) {
    return fail(
      `${dataDir} contains Apache Kafka data, which Vitrine cannot read. Use an empty volume, and copy the topics ` +
        "with `vitrine move` if you need them.",
    );
  }
  const directory = recognizeDirectory(dataDir);
  const refusal = directory.isMember ? null : refusalOfUp(directory);
  if (refusal !== null) return fail(refusal);
  const locked = lockVolume(dataDir);
  if (!locked.ok) return fail(locked.message);
  for (const warning of warnings) progress.warn(warning);
  if (ignored.length > 0) progress.warn(`These settings have no effect in Vitrine: ${ignored.join(", ")}.`);
  // "false" does not turn off the security of a secured volume; only --no-secure does.
  const secure = variable === "true" ? { secure: true } : {};
  const volume = readVolume(dataDir);
  if (!volume.ok) return fail(volume.message);
  for (const checked of [checkVariableNames(process.env), await forgetSettings(raw.forget)])
    if (!checked.ok) return fail(checked.message);
  // Variables that are already set take precedence.
  const variables = objectOf([...properties].map(([name, value]) => [variableOf(name), value] as const));
  const recalled = await recallSettings(dataDir, raw, { ...variables, ...process.env });
  if (!recalled.ok) return fail(recalled.message);
  const member = planMember({
    ...plan.value,
    properties: new Map([...properties, ...environmentSettings({ ...recalled.value.variables, ...process.env })]),
    raw: { ...secure, ...recalled.value.raw },
    secret: process.env[SECRET_VARIABLE]?.trim() || null,
    hostname: hostname(),
    volume: volume.value,
  });
  if (!member.ok) return fail(member.message);
  if (member.value !== null) {
    const started = await (await import("./member/run-member.ts")).runMember(member.value, recalled.value, progress);
    if (!started.ok) fail(started.message);
    return;
  }
  Object.assign(process.env, { ...variables, ...process.env });
  // A container runtime restarts only the supervisor, so the supervisor has to restart a crashed broker.
  await up(
    { ...secure, ...raw, dataDir, brokers: "1", restart: "on-crash" },
    { clusterId, firstBrokerId: nodeId },
    progress,
  );
}
