/** Compares the pictures of a topic's page with the books, and with each replica's real log. */
import { expect } from "@playwright/test";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import type { Books, GroupBook, TopicBook } from "./books.ts";
import { type Claim, discrepancies } from "./claims.ts";
import { recentRecords } from "./figures.ts";
import { topicPage } from "./pages.ts";
import { geometryDiscrepancies } from "./picture-geometry.ts";
import { type DrawnPicture, type DrawnRow, readPictures, spanOf } from "./picture-reading.ts";
import { type Partition, pictureText } from "./picture-text.ts";
import { differs, labelOf, type Replica, replicaDiscrepancies, replicasOf } from "./replica-rows.ts";
import { goTo, POLL_INTERVALS_MS, readText } from "./screen.ts";
import { storedDiscrepancies } from "./stored-logs.ts";

/** Below this rate, the view draws each record. */
const CELLS_PER_SECOND = 10;
/** The view shows a truncation for two minutes, and its snapshot may be a moment old. */
const DISCARDED_SHOWN_MS = 125_000;

export interface Scene {
  /** For each partition, the offset at which its window starts. Without these, the windows follow the logs. */
  readonly starts?: readonly number[];
  /** The page must have watched the isolation in the books: it draws single records, also those that were discarded. */
  readonly isWatched?: boolean;
  /** What else the page says. */
  readonly claims?: () => readonly Claim[];
}

/** Waits until one reading of the page and of the files agrees with the books. */
export async function comparePictures(ui: Console, books: Books, topic: TopicBook, scene: Scene = {}): Promise<void> {
  const anchors = scene.starts?.map((offset, partition) => `${partition}:${offset}..`).join();
  const path = `/topics/${topic.name}${anchors === undefined ? "" : `?log=${anchors}`}`;
  await goTo(ui, path);
  const compare = async () => {
    const [pictures, text] = await Promise.all([readPictures(ui.page), readText(ui.page)]);
    const ids = pictures.map(({ data }) => data["testid"]);
    const missing = differs(
      "the pictures",
      ids,
      Array.from(topic.logs.keys(), (at) => `log-${at}`),
    );
    if (missing.length > 0) return missing;
    const partitions = pictures.map((picture, partition) => {
      const replicas = replicasOf(books, ui.cluster.dataDir, topic, partition);
      return { books, topic, partition, replicas, picture };
    });
    const found = partitions.flatMap((one) => within(`partition ${one.partition}`, pictureDiscrepancies(one, scene)));
    // The text repeats some of what is drawn, so its claims rely on the drawing being right.
    if (found.length > 0) return found;
    return discrepancies(text, [
      ...topicPage(books, topic),
      ...partitions.map(pictureText),
      ...(scene.claims?.() ?? []),
    ]);
  };
  await expect.poll(compare, { message: path, intervals: POLL_INTERVALS_MS }).toEqual([]);
}

const within = (place: string, found: readonly string[]) => found.map((one) => `${place}, ${one}`);

function pictureDiscrepancies(subject: Partition, scene: Scene): string[] {
  const { books, topic, partition, replicas, picture } = subject;
  const wrongFiles = replicas.flatMap(({ broker, booked, stored }) => {
    if (booked === null) return [];
    const found = stored === null ? ["its files lack it"] : storedDiscrepancies(books, topic, booked, stored);
    return within(`broker ${broker}`, found);
  });
  if (wrongFiles.length > 0) return wrongFiles;

  const rows = new Map(picture.rows.map((row) => [row.data["testid"]!, row]));
  const groups = books.groups.filter((group) => group.topic === topic);
  const replicaId = ({ broker }: Replica) => `log-${partition}-replica-${broker}`;
  const discardedId = ({ broker }: Replica) => `log-${partition}-discarded-${broker}`;
  const wrongRows = differs(
    "the rows",
    picture.rows.map(({ data }) => data["testid"]),
    [
      ...replicas.flatMap((one) => [replicaId(one), ...(rows.has(discardedId(one)) ? [discardedId(one)] : [])]),
      ...groups.map(({ name }) => `log-group-${name}`),
    ],
  );
  if (wrongRows.length > 0) return wrongRows;

  const end = topic.logs[partition]!.length;
  const offsets = [...picture.axes, ...picture.watermarkLabels].map(({ data }) => Number(data["offset"]));
  return [
    ...differs("the leader", Number(picture.data["leader"]), topic.placements[partition]!.leader),
    ...differs("the log start and the high watermark", offsets, [0, end]),
    ...picture.rows.flatMap((row) => differs(`high watermarks in ${row.data["testid"]}`, row.watermarks.length, 1)),
    ...replicas.flatMap((replica) => {
      const row = rows.get(replicaId(replica))!;
      return within(`broker ${replica.broker}`, [
        ...replicaDiscrepancies(row, replica),
        ...windowDiscrepancies(subject, scene, row, replica),
        ...discardDiscrepancies(subject, scene, rows.get(discardedId(replica)), replica),
      ]);
    }),
    ...groups.flatMap((group) => cursorDiscrepancies(rows.get(`log-group-${group.name}`)!, group, partition)),
    ...colourDiscrepancies(picture),
    ...geometryDiscrepancies(picture, end),
  ];
}

/** A row of nothing but ranges would agree with any log of its length, so the records that are due must be drawn. */
function windowDiscrepancies(subject: Partition, scene: Scene, { cells }: DrawnRow, { stored }: Replica): string[] {
  const { topic, partition, picture } = subject;
  if (stored === null) return [];
  const spans = cells.map(spanOf);
  const start = scene.starts?.[partition];
  if (start !== undefined) return differs("the start of the first cell", spans[0]?.from, start);
  const mayBeBusy = !scene.isWatched && recentRecords([topic], partition).length > CELLS_PER_SECOND;
  if (mayBeBusy && picture.data["offsetsPerColumn"] !== "1") return [];
  return differs("the end of the last cell", spans.at(-1)?.to, stored.end);
}

function discardDiscrepancies(subject: Partition, scene: Scene, row: DrawnRow | undefined, { broker }: Replica) {
  const { books, topic, partition } = subject;
  const { discard } = books;
  const isBooked = discard?.broker === broker && discard.topic === topic && discard.partition === partition;
  const span = row && spanOf(row);
  if (isBooked && (scene.isWatched || (row && Date.now() - discard.toMs < DISCARDED_SHOWN_MS))) {
    const labels = row?.cells.map(({ face }) => face.label) ?? [];
    // No broker can describe discarded records, so only a page that saw them before has their cells.
    const keys = scene.isWatched || labels.length > 0 ? discard.records.map(({ key }) => labelOf(key)) : [];
    return [
      ...differs("the discarded offsets", span, { from: discard.offset, to: discard.offset + discard.records.length }),
      ...differs("the discarded records", labels, keys),
    ];
  }
  if (span === undefined) return [];
  // A write that is in flight while the leader changes may be truncated, and is then written again at the same offset.
  const record = topic.logs[partition]![span.from];
  const wasInFlight = span.to - span.from === 1 && record !== "marker" && books.writtenDuringSteps.has(record!);
  return wasInFlight ? [] : differs("the discarded offsets", span, null);
}

function cursorDiscrepancies({ data, cursors, lagLines }: DrawnRow, group: GroupBook, partition: number): string[] {
  const lag = group.lags[partition]!;
  return differs(
    `the position, lag, cursors and lag lines of ${group.name}`,
    [Number(data["position"]), Number(data["lag"]), cursors.length, lagLines.length],
    [group.committed[partition], lag, 1, Math.min(lag, 1)],
  );
}

/** A key has one colour in all rows. */
function colourDiscrepancies({ rows }: DrawnPicture): string[] {
  const records = rows.flatMap(({ cells }) => cells).filter(({ data }) => data["look"] === "record");
  return [...Map.groupBy(records, ({ name }) => name!.split(",")[0])].flatMap(([key, cells]) => {
    const hues = [...new Set(cells.map(({ face }) => face.hue))];
    return hues.length === 1 && hues[0] !== "" ? [] : `the key ${key} has the hues ${JSON.stringify(hues)}`;
  });
}
