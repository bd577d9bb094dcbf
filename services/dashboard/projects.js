// The list of projects.

import { get } from "./api.js";
import { searchBox } from "./page.js";
import { badge, bar, code, counted, empty, h, link, muted } from "./view.js";

function projectCard(row) {
  const isWhole = row.healthy === row.desired;
  return h("a.card.project", { href: link("projects", row.project).hash },
    h("div.row", {}, h("h2", {}, row.project), badge(row.state)),
    row.urls.length > 0 && h("span", {}, row.urls[0], row.urls.length > 1 && muted(` and ${row.urls.length - 1} more`)),
    muted(`${counted(row.service_count, "service")}, ${row.healthy} of ${counted(row.desired, "container")} healthy`),
    bar(row.healthy, row.desired, isWhole ? "good" : "warning", "Healthy containers"),
    h("small.muted", {}, row.summary.split(":")[0]));
}

export const projectCards = (rows) => rows.length > 0 && h("div.projects", {}, rows.map(projectCard));

export function projects(page) {
  const search = searchBox("Search by project or service");
  const nothing = () => empty(search.value ? "Nothing matches." : ["Deploy one with ", code("martlet compose up"), "."]);
  return [h("div.row", {}, h("h1", {}, "Projects"), search),
    page.list(search, (query) => get("projects", query), (data) => projectCards(data.rows) || nothing())];
}
