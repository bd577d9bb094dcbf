import { follow, get } from "./api.js";
import { applicationTable, unitTable } from "./applications.js";
import { searchBox } from "./page.js";
import { age, badge, bytes, card, code, empty, events, h, link, list, muted, number, table } from "./view.js";

const logLines = 1000;

function serviceTable(rows) {
  const state = (row) => (row.healthy === row.total ? "healthy" : row.healthy ? "warning" : "failing");
  const instance = (one) => [link("units", one.unit), " on ", link("machines", one.machine), " ", h("code.name", {}, one.port ? `${one.address}:${one.port}` : one.address),
    !one.healthy && h("span.error", {}, ` ${one.reason || "not healthy"}`)];
  return table({
    Service: (row) => h("span.name", {}, row.service), Healthy: (row) => badge(`${row.healthy} of ${row.total}`, state(row)),
    Instances: (row) => list(row.instances.map(instance)),
  }, rows);
}

const volumeTable = (rows) => table({
  Volume: (row) => [row.namespace && row.kind !== "sticky" && muted(`${row.namespace}:`), h("span.name", {}, row.name)],
  Machine: (row) => [link("machines", row.machine), !row.online && [" ", badge("offline")]],
  Size: (row) => (row.size === null ? "–" : bytes(row.size)),
  State: (row) => [badge(row.state, ["current", "standby"].includes(row.state) ? "good" : "warning"), row.activity && [" ", muted(row.activity)]],
  Units: (row) => list(row.units.map((name) => link("units", name))),
  Standby: (row) => (row.standby_machine ? [link("machines", row.standby_machine), ", ", age(row.standby_time)] : "–"),
  Backup: (row) => (row.backup_time ? age(row.backup_time) : "–"),
}, rows);

export function units(page) {
  const search = searchBox("Search by name, image, machine or state");
  const section = (path, title, render, ...advice) => page.list(search, (query) => get(path, query), (data) => card(
    `${title} (${number(data.total)})`, data.rows.length ? render(data.rows) : empty(search.value ? "Nothing matches." : advice)));
  return [
    h("div.row", {}, h("h1", {}, "Applications and services"), search),
    section("applications", "Applications", applicationTable, "Start one with ", code("martlet run IMAGE"), " or ", code("martlet unit start FILE"), "."),
    section("services", "Services", serviceTable, "A unit with an ", code("[X-Service]"), " section registers one."),
    section("volumes", "Volumes", volumeTable, "A unit with a named volume or ", code("StateDirectory="), " has one."),
  ];
}

function log(page, path) {
  const element = h("pre", { tabIndex: 0, role: "log", "aria-live": "off" });
  const add = (line) => {
    const isAtEnd = element.scrollTop + element.clientHeight >= element.scrollHeight - 8;
    element.append(`${line}\n`);
    if (element.childNodes.length > logLines) element.firstChild.remove();
    if (isAtEnd) element.scrollTop = element.scrollHeight;
  };
  follow(`${path}/log`, add, page.controller.signal).then(() => add("The log has ended."), (error) => add(error.message));
  return element;
}

export function unit(page, name) {
  const path = `units/${encodeURIComponent(name)}`;
  const places = page.region(() => get(path), ({ rows, application }) => [
    rows.length ? unitTable(rows) : empty("It has no instances."), h("p", {}, muted("Application: "), link("applications", application))]);
  const why = page.region(() => get(`${path}/why`), ({ reason }) => h("pre", {}, reason));
  return [
    h("h1", {}, name), card("Where it runs", places), card("Why", why),
    card(["Events", h("a", { href: `#/timeline/${encodeURIComponent(name)}` }, "All")],
      page.region(() => get("events", { unit: name, limit: 15, fold: 1 }), events)),
    card("Live log", log(page, path)),
  ];
}

export function timeline(page, name) {
  const filters = { unit: searchBox("Unit", name), machine: searchBox("Machine") };
  const until = h("input", { type: "datetime-local", "aria-label": "Show events before" });
  const steps = h("input", { type: "checkbox" });
  const region = page.region(() => get("events", {
    unit: filters.unit.value && (/\.[a-z]+$/.test(filters.unit.value) ? filters.unit.value : `${filters.unit.value}.service`),
    machine: filters.machine.value, before: until.value && new Date(until.value).getTime(), fold: 1, steps: steps.checked,
  }), events);
  for (const input of [filters.unit, filters.machine, until, steps]) input.oninput = region.load;
  return [h("div.row", {}, h("h1", {}, "Timeline"), filters.unit, filters.machine, h("label.check", {}, muted("Before"), until),
    h("label.check", {}, steps, muted("Steps of deployments"))),
    h("section.card", {}, region)];
}
