import { get } from "./api.js";
import { problemList } from "./problems.js";
import { badge, card, code, empty, events, facts, h, link, muted, table, time } from "./view.js";

const at = (text) => text && time(Date.parse(text));
const healthy = (row) => (row.job && !row.desired ? "–" : `${row.healthy} of ${row.desired}`);
const image = (row) => (row.image ? h("code.name", { title: row.image }, row.image.replace(/(@sha256:.{12}).+/, "$1")) : "–");
const note = (row) => row.update || (row.next_run && [muted("next run "), at(row.next_run)]) || "–";

export const applicationTable = (rows) => table({
  Application: (row) => link("applications", row.name), State: (row) => badge(row.state), Healthy: healthy,
  Restarts: (row) => row.restarts, Image: image, Update: note,
}, rows);

export const unitTable = (rows) => table({
  Unit: (row) => link("units", row.unit), Machine: (row) => (row.machine ? link("machines", row.machine) : "–"),
  Health: (row) => badge(row.health), Restarts: (row) => row.restarts, Detail: (row) => muted(row.detail),
  Since: (row) => time(row.since_ms),
}, rows);

export function application(page, name) {
  const details = page.region(() => get(`applications/${encodeURIComponent(name)}`), (data) => [
    data.problems.length > 0 && h("section.card.banner.bad", {}, problemList(data.problems)),
    card("Summary", facts({
      State: badge(data.state), Healthy: healthy(data), Restarts: `${data.restarts}`, Image: data.image && code(data.image),
      "Healthy since": at(data.since), Update: data.update, "Last run": at(data.last_run), "Next run": at(data.next_run),
    })),
    card("Instances", data.rows.length ? unitTable(data.rows) : empty("It has no instances.")),
  ]);
  return [h("h1", {}, name), details,
    card(["Events", h("a", { href: `#/timeline/${encodeURIComponent(name)}` }, "All")],
      page.region(() => get("events", { unit: name, limit: 15, fold: 1 }), events))];
}
