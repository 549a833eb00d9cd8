/** The names of `VITRINE_SET_` variables, which follow the rules of Kafka's container images. */
const PREFIX = "VITRINE_SET_";

export const isSettingVariable = (variable: string): boolean => variable.startsWith(PREFIX);

/** `VITRINE_SET_MIN_INSYNC_REPLICAS` is `min.insync.replicas`. */
export const settingOf = (variable: string): string =>
  variable.slice(PREFIX.length).toLowerCase().replaceAll("__", "-").replaceAll("_", ".");

export const variableOf = (setting: string): string =>
  PREFIX + setting.replaceAll("-", "__").replaceAll(".", "_").toUpperCase();
