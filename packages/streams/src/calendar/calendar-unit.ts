/** These are apart from `Calendar`, because the library's published types cannot refer to a private package. */
export const CALENDAR_UNITS = ["day", "week", "month", "quarter", "year"] as const;
export type CalendarUnit = (typeof CALENDAR_UNITS)[number];
