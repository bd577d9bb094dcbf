// The merged logs of a project, with a search.

import { follow, withQuery } from "./api.js";
import { searchBox } from "./page.js";
import { button, card, h, timeText } from "./view.js";

const keptLines = 2000;
const typingPause = 400;
const retryPause = 3000;

export function projectLog(page, path) {
  const search = searchBox("Search the logs");
  const service = h("select", { "aria-label": "Service" }, h("option", { value: "" }, "All services"));
  const system = h("input", { type: "checkbox" });
  const status = h("div.row.muted", { role: "status" });
  const lines = h("pre.log", { tabIndex: 0, role: "log", "aria-live": "off", "aria-label": "Logs" });
  let stream, timer, period = {}, pending = [];

  // A line that a search has found leads to the lines around it.
  function line(event) {
    if (event.note) return h("div.note", {}, event.note);
    const around = { until: event.time_ms + 2000, title: `until ${timeText(event.time_ms + 2000)}` };
    const when = search.value ? h("button.link", { type: "button", title: "Show the lines around it", onclick: () => show(around) }, timeText(event.time_ms))
      : h("span.muted", {}, timeText(event.time_ms));
    return h("div", {}, when, " ", h("span.replica", { title: `on ${event.machine}` }, event.replica), " ", event.text);
  }

  function draw() {
    const isAtEnd = lines.scrollTop + lines.clientHeight >= lines.scrollHeight - 8;
    lines.append(...pending.splice(0).slice(-keptLines).map(line));
    while (lines.childElementCount > keptLines) lines.firstChild.remove();
    if (isAtEnd) lines.scrollTop = lines.scrollHeight;
  }

  function receive(event) {
    if (!event.present) {
      if (pending.push(event) === 1) setTimeout(draw, 50);
      return;
    }
    const found = lines.childElementCount + pending.length > 0 ? "The last lines of each replica" : "No lines";
    status.replaceChildren(...period.until ? [`${found} ${period.title}.`, button("Follow", () => show({}))] : [`${found}. New ones appear here.`]);
  }

  function load() {
    if (stream) stream.abort();
    clearTimeout(timer);
    const own = stream = new AbortController();
    pending = [];
    lines.replaceChildren();
    status.replaceChildren("Reading the logs…");
    const query = { search: search.value, service: service.value, system: system.checked, since: period.since, until: period.until };
    const end = (error) => {
      if (own.signal.aborted || (period.until && !error)) return;
      status.replaceChildren(error ? error.message : "The log has ended.", button("Try again", load));
      if (error instanceof TypeError) timer = setTimeout(load, retryPause);
    };
    follow(withQuery(`${path}/log`, query), (event) => own.signal.aborted || receive(event), own.signal).then(() => end(), end);
  }

  function show(wanted) {
    period = wanted;
    search.value = "";
    load();
    lines.focus();
    lines.scrollIntoView({ block: "center" });
  }

  function offer(names) {
    const known = [...service.options].map((option) => option.value);
    service.append(...names.filter((name) => !known.includes(name)).map((name) => h("option", { value: name }, name)));
  }

  search.oninput = () => {
    clearTimeout(timer);
    timer = setTimeout(load, typingPause);
  };
  service.onchange = system.onchange = load;
  page.controller.signal.addEventListener("abort", () => {
    clearTimeout(timer);
    stream.abort();
  });
  load();
  return { show, offer, element: card(["Logs", h("label.check.muted", {}, system, "systemd's lines"), service, search], lines, status) };
}
