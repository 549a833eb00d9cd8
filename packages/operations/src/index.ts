/** Multi-step cluster operations, with the result types of the public API. */
export { CommittedTimes, type TimeQuestion } from "./groups/committed-times.ts";
export { LAG_SURVEY_LIMITS, surveyLag, type LagSurvey } from "./groups/lag-survey.ts";
export { endsOf, groupLag, secondsSince } from "./groups/group-lag.ts";
export { awayFromHome, electPreferred } from "./topics/elect-leaders.ts";
export type { FoundRecord } from "./search/time-merge.ts";
export { TopicSearch, type SearchPlan } from "./search/topic-search.ts";
export { leaderEpochs } from "./topics/leader-epochs.ts";
export { abortTransaction } from "./transactions/abort-transaction.ts";
export { abortHanging, partitionProducers } from "./transactions/hanging-transactions.ts";
export { withPositions } from "./transactions/partition-producers.ts";
export { describeTransactions, findTransaction, listTransactions, isOpen } from "./transactions/transaction-reads.ts";
export type { ValueDecoder } from "./search/record-texts.ts";
export type { OffsetRange, SearchOrder } from "./search/search-window.ts";
