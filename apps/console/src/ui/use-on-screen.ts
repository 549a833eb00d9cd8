import { type RefObject, useEffect, useState } from "react";

/** Whether an element is in or near the viewport of a visible tab. */
export function useOnScreen(ref: RefObject<Element | null>): boolean {
  const [intersects, setIntersects] = useState(false);
  const [isHidden, setHidden] = useState(document.hidden);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setIntersects(entries.at(-1)?.isIntersecting === true), {
      rootMargin: "100px",
    });
    if (ref.current !== null) observer.observe(ref.current);
    const onVisibility = () => setHidden(document.hidden);
    document.addEventListener("visibilitychange", onVisibility);
    return () => {
      observer.disconnect();
      document.removeEventListener("visibilitychange", onVisibility);
    };
  }, [ref]);
  return intersects && !isHidden;
}
