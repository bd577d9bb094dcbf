// One page, with regions that are loaded again when the cluster changes.

import { button, empty, h, muted, number } from "./view.js";

const focusable = "a, button, input, select";

export class Page {
  constructor() {
    this.loaders = [];
    this.controller = new AbortController();
  }

  refresh() {
    for (const load of this.loaders) load();
  }

  // An element that shows `render` of what `query` returns. It keeps the keyboard's focus.
  region(query, render) {
    const element = h("div.stack", {}, empty("Loading…"));
    let shown, isLoading, isOutdated;
    const show = (key, build) => {
      if (key === shown) return;
      shown = key;
      const index = [...element.querySelectorAll(focusable)].indexOf(document.activeElement);
      element.replaceChildren(...[build()].flat().filter(Boolean));
      const focused = element.querySelectorAll(focusable)[index];
      if (focused) focused.focus({ preventScroll: true });
    };
    element.load = async () => {
      isOutdated = isLoading;
      if (isLoading) return;
      isLoading = true;
      try {
        const data = await query();
        show(JSON.stringify(data), () => render(data));
      } catch (error) {
        // Without a connection the last data stays, under the notice that it is stale.
        const text = error instanceof TypeError ? "This cannot be loaded now." : error.message;
        if (!(error instanceof TypeError) || !shown) show(text, () => empty(text));
      }
      isLoading = false;
      if (isOutdated) element.load();
    };
    this.loaders.push(element.load);
    return element;
  }

  // A region with pages of rows. `query` gets the search and the offset.
  list(search, query, render) {
    let offset = 0;
    const region = this.region(() => query({ search: search.value, offset }), (data) => {
      const turn = (text, to) => button(text, () => { offset = to; region.load(); });
      const end = data.offset + data.rows.length;
      return [render(data), (data.offset > 0 || end < data.total) && h("div.row", {},
        muted(`${number(data.offset + 1)}–${number(end)} of ${number(data.total)}`),
        data.offset > 0 && turn("Previous", Math.max(0, data.offset - 100)), end < data.total && turn("Next", end))];
    });
    search.addEventListener("input", () => { offset = 0; region.load(); });
    return region;
  }
}

export function searchBox(label, value = "") {
  return h("input", { type: "search", placeholder: label, "aria-label": label, value });
}
