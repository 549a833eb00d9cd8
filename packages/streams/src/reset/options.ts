/** The options and the result of an application reset. */
export interface ResetOptions {
  /** Where the input topics are read from next. A number is a time, in milliseconds since 1970. Default: earliest. */
  readonly to?: "earliest" | "latest" | number;
  /** Default: the topics for which the application has committed offsets. */
  readonly inputTopics?: readonly string[];
  /** Internal topics to delete although their names could belong to an application with a longer id. */
  readonly internalTopics?: readonly string[];
  /** Topics that must not be deleted. */
  readonly keepTopics?: readonly string[];
  /** Removes the group's members, such as killed instances whose sessions have not expired. Stop live ones first. */
  readonly force?: boolean;
  /** Returns the result without changing anything. */
  readonly dryRun?: boolean;
}

export interface ResetResult {
  readonly removedMembers: readonly string[];
  readonly offsets: readonly {
    readonly topic: string;
    readonly partition: number;
    /** Null if there was no committed offset. */
    readonly before: number | null;
    readonly after: number;
  }[];
  readonly deletedTopics: readonly string[];
  /** Named like internal topics of this application, but attributed to another one, or listed in `keepTopics`. */
  readonly keptTopics: readonly string[];
}
