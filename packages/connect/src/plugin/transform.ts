/** The API for single message transforms (SMTs) and their predicates. */
import type { ConnectRecord } from "./record.ts";
import type { ConfigOf, SettingDefs } from "./setting.ts";

interface StepPlugin<Defs extends SettingDefs> {
  /** The value of `transforms.NAME.type` or `predicates.NAME.type` that selects this plugin. */
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly version: string;
  readonly doc: string;
  readonly config: Defs;
}

export interface TransformPlugin<Defs extends SettingDefs = SettingDefs> extends StepPlugin<Defs> {
  readonly type: "transformation";
  /** Returns the function that transforms each record. That function returns null to drop a record. */
  create(config: ConfigOf<Defs>): (record: ConnectRecord) => ConnectRecord | null;
}

export interface PredicatePlugin<Defs extends SettingDefs = SettingDefs> extends StepPlugin<Defs> {
  readonly type: "predicate";
  create(config: ConfigOf<Defs>): (record: ConnectRecord) => boolean;
}

/** Defines a transform and infers the types of its settings. */
export function defineTransform<const Defs extends SettingDefs>(plugin: TransformPlugin<Defs>): TransformPlugin<Defs> {
  return plugin;
}

/** Defines a predicate and infers the types of its settings. */
export function definePredicate<const Defs extends SettingDefs>(plugin: PredicatePlugin<Defs>): PredicatePlugin<Defs> {
  return plugin;
}
