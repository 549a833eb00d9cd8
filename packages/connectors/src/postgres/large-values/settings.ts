/** Whether unchanged large values are read, and the settings of Debezium's post processor that does the same. */
import type { ConfigOf, SettingDefs, SettingFault } from "@vitrine/connect/plugin";
import { UNAVAILABLE } from "../../unavailable-value.ts";

const RESELECT = "io.debezium.processors.reselect.ReselectColumnsPostProcessor";
const OPTION = /^(?:post\.processors\.)?([^.]+)\.(type|reselect\..+)$/;

/** The values of each option that describe what the connector does. A logged NULL is real, and is never read again. */
const OPTIONS = new Map([
  ["type", new RegExp(`^${RegExp.escape(RESELECT)}$`)],
  ["reselect.unavailable.values", /^true$/i],
  ["reselect.null.values", /^(?:true|false)$/i],
  ["reselect.use.event.key", /^(?:true|false)$/i],
  ["reselect.columns.include.list", /^/],
  ["reselect.error.handling.mode", /^warn$/i],
]);

export const LARGE_VALUE_SETTINGS = {
  "unavailable.value.placeholder": {
    type: "string",
    doc: "Sent instead of a large value that an update did not change. Unset: the value is read from the table.",
    default: null,
    earlierDefault: UNAVAILABLE,
    check: (value) => (/^(?:hex:|$)/.test(value) ? "must not be empty or start with hex:" : null),
  },
  "post.processors": { type: "list", doc: "Only ReselectColumnsPostProcessor.", default: [], hidden: true },
  "post.processors.NAME.OPTION": {
    type: "string",
    doc: "Its type and options.",
    default: null,
    namePattern: OPTION,
    hidden: true,
  },
} as const satisfies SettingDefs;

type Config = ConfigOf<typeof LARGE_VALUE_SETTINGS>;

export const readsLargeValues = (config: Config): boolean =>
  config["unavailable.value.placeholder"] === null || config["post.processors"].length > 0;

export const placeholderOf = (config: Config): string => config["unavailable.value.placeholder"] ?? UNAVAILABLE;

export function postProcessorErrors(config: Config): SettingFault[] {
  const untyped = new Set(config["post.processors"]);
  const errors = [...config["post.processors.NAME.OPTION"]].flatMap(([setting, value]) => {
    const [, name = "", option = ""] = OPTION.exec(setting)!;
    if (option === "type") untyped.delete(name);
    if (!config["post.processors"].includes(name))
      return { setting, message: `${setting} is an unknown setting; correct or remove it` };
    if (OPTIONS.get(option)?.test(value ?? "")) return [];
    return { setting, message: `${setting}=${value} is not supported; remove it, since large values are read anyway` };
  });
  const message = (name: string) => `the post processor ${name} has no type; only ${RESELECT} is supported`;
  return [...errors, ...[...untyped].map((name) => ({ setting: "post.processors", message: message(name) }))];
}
