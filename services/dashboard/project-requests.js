// The recent requests for a project's domains. They come with the project's usage.

import { badge, card, h, muted, number, table } from "./view.js";

const duration = (milliseconds) => (milliseconds < 1000 ? `${milliseconds} ms` : `${Number((milliseconds / 1000).toFixed(1))} s`);
const share = (count, row) => `${number(count)} (${Number((100 * count / row.requests).toFixed(1))} %)`;

// The machines count responses up to 10 s, and the rest together.
const slowest = (row) => (row.p95_ms === null ? "over 10 s" : `up to ${duration(row.p95_ms)}`);

const columns = {
  Domain: (row) => h("span.name", {}, row.domain),
  Requests: (row) => number(row.requests),
  "Client errors (4xx)": (row) => (row.client_errors ? share(row.client_errors, row) : "0"),
  "Server errors (5xx)": (row) => (row.server_errors ? badge(share(row.server_errors, row), "bad") : "0"),
  "Mean latency": (row) => (row.mean_ms === null ? "–" : duration(row.mean_ms)),
  "95th percentile": (row) => (row.mean_ms === null ? "–" : slowest(row)),
};

export function requests() {
  const content = h("div.stack.requests", {}, h("div"));
  const element = card(["Requests", muted("last 5 minutes")], content);
  element.hidden = true;
  function show(rows) {
    const scrolled = content.firstChild.scrollLeft;
    element.hidden = !rows.length;
    content.replaceChildren(table(columns, rows));
    content.firstChild.scrollLeft = scrolled;
  }
  return { element, show };
}
