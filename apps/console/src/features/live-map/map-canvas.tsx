import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { MapAnimation } from "./map-animation.ts";
import type { MapScene } from "./map-animation.ts";

/** A scrollable canvas of partition rows. A click opens the partition. */
export function MapCanvas({
  scene,
  label,
  heightPx,
  onOpen,
}: {
  scene: MapScene;
  label: string;
  heightPx: number;
  onOpen: (key: string) => void;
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
  const totalPx = scene.keys.length * scene.rowHeight;
  const shownPx = Math.min(totalPx, heightPx);
  const keyAt = (event: React.MouseEvent) => {
    const y = event.clientY - event.currentTarget.getBoundingClientRect().top + (scrollRef.current?.scrollTop ?? 0);
    return scene.keys[Math.floor(y / scene.rowHeight)];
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
            const key = keyAt(event);
            if (key !== undefined) onOpen(key);
          }}
        />
      </div>
    </div>
  );
}
