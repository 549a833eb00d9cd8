/** Window definitions and suppression rules, with Java's factory methods. Durations are in milliseconds. */
import { type ZoneRules, zoneRulesOf } from "@vitrine/formats/time-zone";
import { Calendar } from "../calendar/calendar.ts";
import { CALENDAR_UNITS, type CalendarUnit } from "../calendar/calendar-unit.ts";
import { TopologyError } from "./errors.ts";
import type { Window } from "./record.ts";

export type { CalendarUnit };

/** Returns `valueMs` if it is an integer of at least `minMs`. */
export function checkedDuration(what: string, valueMs: number, minMs = 0): number {
  if (Number.isSafeInteger(valueMs) && valueMs >= minMs) return valueMs;
  throw new TopologyError(`${what} must be an integer number of milliseconds, at least ${minMs}; got ${valueMs}`);
}

/** Tumbling windows, or hopping windows with `advanceBy`. They are aligned to the epoch. */
export class TimeWindows {
  readonly kind = "time";
  readonly sizeMs: number;
  readonly advanceMs: number;
  readonly graceMs: number;

  private constructor(sizeMs: number, advanceMs: number, graceMs: number) {
    this.sizeMs = checkedDuration("the window size", sizeMs, 1);
    this.advanceMs = checkedDuration("the window advance", advanceMs, 1);
    this.graceMs = checkedDuration("the grace period", graceMs);
    if (advanceMs > sizeMs)
      throw new TopologyError(`the window advance (${advanceMs} ms) must not exceed the window size (${sizeMs} ms)`);
  }

  static ofSizeWithNoGrace(sizeMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, 0);
  }

  static ofSizeAndGrace(sizeMs: number, graceMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, graceMs);
  }

  advanceBy(advanceMs: number): TimeWindows {
    return new TimeWindows(this.sizeMs, advanceMs, this.graceMs);
  }
}

/** With one more day for changes of the clock. */
const CALENDAR_DAYS_MAX = { day: 2, week: 8, month: 32, quarter: 93, year: 367 };

function checkedZone(timeZone: string): ZoneRules {
  try {
    // Without a zone, Intl would use that of the host.
    return zoneRulesOf(timeZone ?? "");
  } catch {
    throw new TopologyError(
      `unknown time zone '${timeZone}'; use a name such as 'Europe/Paris', or an offset such as '+02:00'`,
    );
  }
}

/** Tumbling windows that start at midnight in a time zone, so their lengths vary. Weeks start on Monday. */
export class CalendarWindows {
  readonly kind = "calendar";
  readonly unit: CalendarUnit;
  readonly timeZone: string;
  readonly graceMs: number;
  /** No window is longer. */
  readonly sizeMaxMs: number;
  readonly #calendar: Calendar;

  private constructor(unit: CalendarUnit, timeZone: string, graceMs: number) {
    if (!CALENDAR_UNITS.includes(unit))
      throw new TopologyError(`the calendar unit must be one of ${CALENDAR_UNITS.join(", ")}; got ${unit}`);
    this.unit = unit;
    this.timeZone = timeZone;
    this.graceMs = checkedDuration("the grace period", graceMs);
    this.sizeMaxMs = CALENDAR_DAYS_MAX[unit] * 86_400_000;
    this.#calendar = new Calendar(unit, checkedZone(timeZone));
  }

  static ofUnitWithNoGrace(unit: CalendarUnit, timeZone: string): CalendarWindows {
    return new CalendarWindows(unit, timeZone, 0);
  }

  static ofUnitAndGrace(unit: CalendarUnit, timeZone: string, graceMs: number): CalendarWindows {
    return new CalendarWindows(unit, timeZone, graceMs);
  }

  /** The window that contains the timestamp. No window starts before 0. */
  windowOf(timestampMs: number): Window {
    const { startMs, endMs } = this.#calendar.periodOf(Math.min(Math.max(0, timestampMs), Number.MAX_SAFE_INTEGER));
    return { startMs: Math.max(0, startMs), endMs };
  }
}

/** One window for each distinct set of records that are at most `timeDifferenceMs` apart. */
export class SlidingWindows {
  readonly kind = "sliding";
  readonly timeDifferenceMs: number;
  readonly graceMs: number;

  private constructor(timeDifferenceMs: number, graceMs: number) {
    this.timeDifferenceMs = checkedDuration("the time difference", timeDifferenceMs);
    this.graceMs = checkedDuration("the grace period", graceMs);
  }

  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, 0);
  }

  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, graceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, graceMs);
  }
}

/** A key's records form one session while they are at most `gapMs` apart. */
export class SessionWindows {
  readonly kind = "session";
  readonly gapMs: number;
  readonly graceMs: number;

  private constructor(gapMs: number, graceMs: number) {
    this.gapMs = checkedDuration("the inactivity gap", gapMs);
    this.graceMs = checkedDuration("the grace period", graceMs);
  }

  static ofInactivityGapWithNoGrace(gapMs: number): SessionWindows {
    return new SessionWindows(gapMs, 0);
  }

  static ofInactivityGapAndGrace(gapMs: number, graceMs: number): SessionWindows {
    return new SessionWindows(gapMs, graceMs);
  }
}

/** A record joins the other stream's records from `beforeMs` before it to `afterMs` after it. */
export class JoinWindows {
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly graceMs: number;

  private constructor(beforeMs: number, afterMs: number, graceMs: number) {
    this.beforeMs = checkedDuration("the time before a record", beforeMs, -Math.abs(afterMs));
    this.afterMs = checkedDuration("the time after a record", afterMs, -beforeMs);
    this.graceMs = checkedDuration("the grace period", graceMs);
  }

  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, 0);
  }

  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, graceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, graceMs);
  }

  before(beforeMs: number): JoinWindows {
    return new JoinWindows(beforeMs, this.afterMs, this.graceMs);
  }

  after(afterMs: number): JoinWindows {
    return new JoinWindows(this.beforeMs, afterMs, this.graceMs);
  }
}

export type EmitStrategy = "onWindowUpdate" | "onWindowClose";

export const EmitStrategy = {
  onWindowUpdate: (): EmitStrategy => "onWindowUpdate",
  onWindowClose: (): EmitStrategy => "onWindowClose",
};

/** The limits of a suppression buffer in each task. The buffer is on disk, so it needs none by default. */
export interface BufferConfig {
  readonly maxRecords?: number;
  readonly maxBytes?: number;
  /** Default: "emitEarly" for `untilTimeLimit`. `untilWindowCloses` always shuts down. */
  readonly whenFull?: "emitEarly" | "shutDown";
}

export type Suppressed =
  | { readonly until: "windowCloses"; readonly buffer: BufferConfig }
  | { readonly until: "timeLimit"; readonly waitMs: number; readonly buffer: BufferConfig };

export const Suppressed = {
  untilWindowCloses: (buffer: Omit<BufferConfig, "whenFull"> = {}): Suppressed => ({ until: "windowCloses", buffer }),
  untilTimeLimit: (waitMs: number, buffer: BufferConfig = {}): Suppressed => ({
    until: "timeLimit",
    waitMs: checkedDuration("the suppression time limit", waitMs),
    buffer,
  }),
};
