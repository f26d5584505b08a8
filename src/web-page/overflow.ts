/** Nobody scrolls a wall display. So its lists show the items that fit, and their headings count the others. */
import { requestRender } from "./model.ts";

/** By the id of the list. */
const leftOut = new Map<string, number>();

export const countLeftOut = (listId: string): number => leftOut.get(listId) ?? 0;

/** Call this after each rendering. Hidden items keep their place, so hiding them does not change what fits. */
export function hideOverflow(): void {
  for (const list of document.querySelectorAll(".wall-list")) {
    const { bottom } = list.getBoundingClientRect();
    // One pixel allows for rounding.
    const cut = [...list.children].filter((item) => item.getBoundingClientRect().bottom > bottom + 1);
    for (const item of list.children) item.classList.toggle("cut", cut.includes(item));
    if (cut.length === countLeftOut(list.id)) continue;
    leftOut.set(list.id, cut.length);
    requestRender();
  }
}
