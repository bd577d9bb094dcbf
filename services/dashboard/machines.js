import { get } from "./api.js";
import { searchBox } from "./page.js";
import { badge, bar, bytes, card, chips, code, empty, events, facts, h, link, list, muted, number, table, time } from "./view.js";

const load = (used, total, text) => total > 0 && [
  bar(used, total, used > 0.9 * total ? "warning" : "updating", text), h("small.muted", {}, text)];
const cpu = (row) => load(row.cpu_used, row.cpu, `${(row.cpu_used / 1000).toFixed(2)} of ${row.cpu / 1000} cores`);
const memory = (row) => load(row.memory_used, row.memory, `${bytes(row.memory_used)} of ${bytes(row.memory)}`);
const version = (row) => [row.version || "–", row.staged && muted(` → ${row.staged}`)];

export function machines(page) {
  const search = searchBox("Search by name, label or version");
  const none = (...advice) => (search.value ? empty("Nothing matches.") : empty(advice));
  const members = page.list(search, (query) => get("machines", query), (data) => card(`In the cluster (${number(data.total)})`,
    data.rows.length ? table({
      Machine: (row) => [link("machines", row.machine), h("br"), h("small.muted", {}, row.address)],
      State: (row) => [badge(row.state), row.failure && [" ", badge("update failed", "failed")]],
      Version: version, Labels: (row) => chips(row.labels.map(code)), "CPU used by units": cpu, "Memory used by units": memory,
      Units: (row) => row.units.length, Configuration: (row) => (row.generation ? `generation ${row.generation}` : "–"),
    }, data.rows) : none("Boot a machine with a cloud-config from ", code("martlet cluster init"), ".")));
  const clients = page.list(search, (query) => get("clients", query), (data) => card(`Omaha clients (${number(data.total)})`,
    data.rows.length ? table({
      Machine: (row) => row.alias || row.id, State: (row) => badge(row.state), Version: (row) => row.version,
      Offered: (row) => row.target || "–", Application: (row) => row.application, Group: (row) => row.group,
      Seen: (row) => time(row.seen * 1000),
    }, data.rows) : none("Machines that ask this server for updates appear here.")));
  return [h("div.row", {}, h("h1", {}, "Machines"), search), members, clients];
}

export function machine(page, name) {
  const path = `machines/${encodeURIComponent(name)}`;
  const details = page.region(() => get(path), (row) => facts({
    State: badge(row.state), Address: row.address, Version: version(row), Update: row.progress, Hold: row.hold,
    "Last failure": row.failure && h("span.error", {}, row.failure),
    Configuration: row.generation && `generation ${row.generation}`,
    Labels: row.labels.length > 0 && chips(row.labels.map(code)), "CPU used by units": cpu(row), "Memory used by units": memory(row),
    Units: row.units.length ? list(row.units.map((unit) => link("units", unit))) : muted("none"),
  }));
  const slots = page.region(() => Promise.all([get(`${path}/slots`), get(`${path}/why`)]), ([status, why]) => [
    status.slots.length ? table({
      Slot: (slot) => slot.name.toUpperCase(), Version: (slot) => slot.version || "–", State: (slot) => badge(slot.state),
      Boot: (slot) => [slot.running && "running", slot.next && "next"].filter(Boolean).join(", "),
    }, status.slots) : empty("This machine does not run the Martlet image."),
    list(why.reasons),
    why.failure_log.length > 0 && h("h2", {}, "Log of the failed boot"),
    why.failure_log.length > 0 && h("pre", { tabIndex: 0 }, why.failure_log.join("\n")),
  ]);
  return [h("h1", {}, name), h("div.columns", {}, card("Machine", details), card("Slots", slots)),
    card("Events", page.region(() => get("events", { machine: name, limit: 50, fold: 1 }), events))];
}
