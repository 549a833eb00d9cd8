import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { MapAnimation } from "./map-animation.ts";
import type { MapScene } from "./map-animation.ts";
import { ROW_HEIGHT_PX } from "./map-columns.ts";
import type { MapLine } from "./map-lines.ts";

const BOTTOM_MARGIN_PX = 8;

/** A scrollable canvas of topics and their partitions. A click opens the topic or the partition. */
export function MapCanvas({
  scene,
  label,
  heightPx,
  onOpen,
}: {
  scene: MapScene;
  label: string;
  heightPx: number;
  onOpen: (line: MapLine) => void;
}) {
  const canvasRef = useRef<HTMLCanvasElement>(null);
  const scrollRef = useRef<HTMLDivElement>(null);
  const [animation, setAnimation] = useState<MapAnimation | null>(null);
  useLayoutEffect(() => {
    if (!canvasRef.current || !scrollRef.current) return undefined;
    const created = new MapAnimation(canvasRef.current, scrollRef.current);
    setAnimation(created);
    return () => created.stop();
  }, []);
  useEffect(() => animation?.show(scene), [animation, scene]);
  const totalPx = scene.lines.length * ROW_HEIGHT_PX + BOTTOM_MARGIN_PX;
  const shownPx = Math.min(totalPx, heightPx);
  const lineAt = (event: React.MouseEvent): MapLine | undefined => {
    const y = event.clientY - event.currentTarget.getBoundingClientRect().top;
    const line = scene.lines[Math.floor((y + (scrollRef.current?.scrollTop ?? 0)) / ROW_HEIGHT_PX)];
    // The uppermost row is always covered by its topic's heading.
    return line && y < ROW_HEIGHT_PX ? { topic: line.topic, key: null } : line;
  };
  return (
    <div
      ref={scrollRef}
      role="group"
      aria-label={label}
      tabIndex={0}
      data-testid="live-map-lanes"
      className="overflow-x-hidden overflow-y-auto"
      style={{ height: shownPx }}
    >
      <div style={{ height: totalPx }}>
        <canvas
          ref={canvasRef}
          aria-hidden
          className="sticky top-0 block cursor-pointer"
          style={{ width: scene.columns.width, height: shownPx }}
          onClick={(event) => {
            const line = lineAt(event);
            if (line !== undefined) onOpen(line);
          }}
        />
      </div>
    </div>
  );
}
