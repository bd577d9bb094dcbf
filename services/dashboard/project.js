// The page of one project.

import { get } from "./api.js";
import { problemList } from "./problems.js";
import { projectActions } from "./project-actions.js";
import { projectLog } from "./project-log.js";
import { projectUsage } from "./project-usage.js";
import { age, badge, button, bytes, card, code, counted, empty, events, h, link, muted, time, tone } from "./view.js";

const shortened = (image) => image.replace(/(@sha256:.{12}).+/, "$1");
const day = (text) => new Date(text).toLocaleDateString("en", { dateStyle: "medium" });
const machines = (names) => names.map((name, index) => [index > 0 && ", ", link("machines", name)]);

// Each row has a title, details below it, and buttons beside it. It wraps on a phone, as a table would not.
function rows(items, render) {
  return h("ul.rows", {}, items.map((item) => {
    const { title, details = [], buttons = [] } = render(item);
    return h("li", {}, h("div", {}, h("div.row", {}, title), details.filter(Boolean).map((line) => h("div.detail", {}, line))),
      h("div.row", {}, buttons));
  }));
}

function domain(row) {
  const certificate = row.certificate === "valid" ? `certificate until ${day(row.expires)}` : `certificate ${row.certificate}`;
  return {
    title: [h("a", { href: row.url, target: "_blank", rel: "noreferrer" }, row.url), badge(row.state), badge(certificate, row.certificate)],
    details: [row.reason, row.certificate_reason || (row.issuer && `Issued by ${row.issuer}`)],
  };
}

function service(row, actions) {
  const restarts = row.restarts > 0 && `${counted(row.restarts, "restart")}${row.last_exit ? `; last exit: ${row.last_exit}` : ""}`;
  return {
    title: [h("a.name", { href: link("applications", row.name).hash }, h("strong", {}, row.service)), badge(row.state),
      row.desired > 0 && muted(`${row.healthy} of ${row.desired}`), row.machines.length > 0 && muted("on ", machines(row.machines))],
    details: [row.image && code(shortened(row.image)), restarts, row.note, row.next_run && ["Next run ", time(Date.parse(row.next_run))]],
    buttons: [actions.scale(row), actions.restart(row)],
  };
}

function volume(row, actions) {
  const standby = row.standby_machine ? ["Standby copy on ", link("machines", row.standby_machine), `, ${age(row.standby_time)}`] : "No standby copy";
  const isCurrent = row.state === "current";
  return {
    title: [h("strong", {}, row.name), !isCurrent && badge(row.state, "warning"), !row.online && badge("offline"),
      muted(row.size !== null && `${bytes(row.size)} `, "on ", link("machines", row.machine))],
    details: [isCurrent && [standby, " · ", row.backup_time ? `Backup ${age(row.backup_time)}` : "No backup"], row.activity],
    buttons: [isCurrent && actions.backUp(row.name)],
  };
}

function deployment(row, earlier, actions, log) {
  const [ended, began] = [Date.parse(row.time) + 1000, earlier && Date.parse(earlier.time)];
  const logs = button("Logs", () => log.show({ since: began, until: ended, title: `during the deployment of version ${row.version}` }));
  logs.ariaLabel = `Logs of version ${row.version}`;
  return {
    title: [h("strong", {}, `Version ${row.version}`), badge(row.result), row.current && badge("current", "request"),
      time(Date.parse(row.time)), row.user && muted(`by ${row.user}`), row.commit && code(row.commit)],
    details: [row.cause && h("span.error", {}, row.cause), [...row.changes, ...row.jobs.map((job) => `ran ${job}`)].join(" · "),
      row.images.map((image) => [code(shortened(image)), " "])],
    buttons: [logs, row.can_roll_back && !row.current && actions.rollBack(row.version)],
  };
}

export function project(page, name) {
  const path = `projects/${encodeURIComponent(name)}`;
  const access = get(`${path}/access`).catch(() => ({}));
  const log = projectLog(page, path);
  let latest;
  page.loaders.push(() => { latest = get(path); });
  // Each part is drawn again only when its own data has changed.
  const part = (select, render) => page.region(async () => [select(await latest), await access],
    ([data, allowed]) => render(data, projectActions(path, name, allowed, () => page.refresh())));
  const head = part(({ state, summary, problems, domains, service_count: count }) => ({ state, summary, problems, domains, count }),
    (data, actions) => [
      h("div.row", {}, h("h1", {}, name), badge(data.state), data.count > 0 && actions.restart()),
      h("p.muted", { role: "status" }, data.summary),
      data.problems.length > 0 && h(`section.card.banner.${tone(data.state === "warning" ? "warning" : "bad")}`, {}, problemList(data.problems)),
      data.domains.length > 0 && card("URLs", rows(data.domains, domain))]);
  const services = part((data) => data.services, (data, actions) => {
    log.offer(data.map((row) => row.service));
    return card("Services", data.length ? rows(data, (row) => service(row, actions)) : empty("It has none. Run ", code("martlet compose up"), "."));
  });
  const volumes = part((data) => [data.volumes, Math.floor(Date.now() / 60e3)], ([data], actions) => card(["Volumes", data.length > 1 && actions.backUp()],
    data.length ? rows(data, (row) => volume(row, actions)) : empty("Its services keep no data.")));
  const deployments = part((data) => data.deployments, (data, actions) => card("Deployments",
    data.length ? rows(data, (row) => deployment(row, data[data.indexOf(row) + 1], actions, log)) : empty("None has been recorded yet.")));
  return [head, h("div.columns", {}, services, volumes), ...projectUsage(page, path), log.element, deployments,
    part((data) => data.events, (data) => card("Events", events(data)))];
}
