import { get } from "./api.js";
import { applicationTable } from "./applications.js";
import { problemList } from "./problems.js";
import { projectCards } from "./projects.js";
import { versionChart } from "./version-chart.js";
import { rolloutSummary } from "./releases.js";
import { badge, bar, card, code, counted, empty, events, h, link, list, muted, number, tone } from "./view.js";

function banner(data) {
  const title = data.problem_count ? `${counted(data.problem_count, "problem")} in the cluster` : "The cluster is healthy";
  const more = data.problem_count - data.problems.length;
  return h(`section.card.banner.${tone(data.health)}`, {}, h("h1", {}, title),
    data.problems.length ? problemList(data.problems) : muted("Nothing is wrong with the applications, the machines or the store."),
    more > 0 && muted(`and ${number(more)} more`));
}

function applications({ projects, other_applications: others, application_count: count }) {
  const all = h("a", { href: "#/units" }, `All ${number(count)}`);
  return [projectCards(projects.rows.slice(0, 12)),
    projects.total > 12 && h("a", { href: "#/projects" }, `All ${number(projects.total)} projects`),
    others.length > 0 && card([projects.total ? "Other applications" : "Applications", all], applicationTable(others)),
    !projects.total && !count && card("Projects", empty("Deploy one with ", code("martlet compose up"), "."))];
}

function tile(label, { good, total }, href) {
  return h(href ? "a.card.tile" : "div.card.tile", href && { href }, muted(label),
    h("strong", {}, number(good), h("small", {}, ` of ${number(total)}`)),
    bar(good, total, good === total ? "good" : "warning", label));
}

function machines(data) {
  const isDense = data.machine_states.length > 24;
  const cells = data.machine_states.map(({ machine, state }) => h(`a.${tone(state)}`,
    { href: link("machines", machine).hash, title: `${machine}: ${state}`, "aria-label": `${machine}: ${state}` },
    !isDense && (state === "ready" ? machine : `${machine} · ${state}`)));
  return card(["Machines", data.clients > 0 && h("a", { href: "#/machines" }, counted(data.clients, "Omaha client"))],
    cells.length ? h(isDense ? "div.cells.dense" : "div.cells", {}, cells) : empty("No machine has joined yet."));
}

function store(data) {
  const spare = data.store.good - Math.floor(data.store.total / 2) - 1;
  return card(["Store", data.quorum ? badge("quorum", "good") : badge("no quorum", "bad")],
    list([...data.members].sort((one, other) => one.name.localeCompare(other.name)).map((member) => h("div.row", {}, member.name, badge(member.role)))),
    data.quorum && muted(spare ? `It survives the loss of ${counted(spare, "more member")}.` : "The loss of a member would stop it."));
}

export function overview(page) {
  const chart = versionChart(page);
  return page.region(() => get("overview"), (data) => [
    banner(data), ...applications(data),
    h("div.tiles", {}, tile("Machines online", data.machines, "#/machines"), tile("Units healthy", data.units, "#/units"),
      tile("Services available", data.services, "#/units"), tile("Store members", data.store)),
    data.rollout && data.rollout.active && card([`Rollout of version ${data.rollout.version}`,
      h("a", { href: "#/releases" }, "Details")], rolloutSummary(data.rollout)),
    h("div.columns", {},
      card("Versions over time", data.versions.length ? chart(data.versions) : empty("No machine has reported a version.")),
      h("div.stack", {}, machines(data), store(data))),
    card(["Recent events", h("a", { href: "#/timeline" }, "Timeline")], events(data.events)),
  ]);
}
