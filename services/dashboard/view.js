// Elements that the pages share. Text only ever becomes a text node.

export function h(tag, properties, ...children) {
  const [name, ...classes] = tag.split(".");
  const element = document.createElement(name);
  element.classList.add(...classes);
  for (const [key, value] of Object.entries(properties || {})) {
    if (key.startsWith("aria-") || key === "role") element.setAttribute(key, value);
    else element[key] = value;
  }
  element.append(...children.flat(3).filter((child) => child || child === 0));
  return element;
}

const tones = {
  good: ["ready", "running", "healthy", "updated", "complete", "leader", "follower", "good", "succeeded", "deployed", "served", "valid"],
  bad: ["offline", "failing", "failed", "halted", "unreachable", "critical", "bad", "error", "crash-loop", "unhealthy"],
  warn: ["pending", "paused", "cordoned", "draining", "rolling back", "rolled back", "warning", "trial", "not-ready", "exited", "unknown", "candidate",
    "recovering", "rolling-back", "rolled-back", "refused", "self-signed"],
  busy: ["updating", "rebooting", "starting", "offered", "downloading", "downloaded", "installed", "request", "pulling", "deploying", "removing"],
};

export const tone = (state) => Object.keys(tones).find((name) => tones[name].includes(state)) || "idle";
export const badge = (text, state = text) => h(`span.badge.${tone(state)}`, {}, text);
export const muted = (...children) => h("span.muted", {}, children);
export const code = (text) => h("code", {}, text);
export const empty = (...children) => h("p.empty", {}, children);
export const list = (items) => h("ul", {}, items.map((item) => h("li", {}, item)));
export const chips = (items) => h("span.chips", {}, items);
export const link = (kind, name) => h("a.name", { href: `#/${kind}/${encodeURIComponent(name)}` }, name);
export const number = (value) => value.toLocaleString("en");
export const counted = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;

export function card(title, ...children) {
  const [text, ...controls] = [title].flat();
  return h("section.card", {}, h("div.row", {}, h("h2", {}, text), controls), children);
}

export function bar(value, max, state, label) {
  return h(`progress.${tone(state)}`, { max: max || 1, value, "aria-label": label });
}

export function bytes(count) {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${(count / 1024 ** power).toFixed(power ? 1 : 0)} ${["B", "KiB", "MiB", "GiB"][power]}`;
}

export function timeText(milliseconds) {
  const clock = { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" };
  return new Date(milliseconds).toLocaleString("en", { month: "short", day: "numeric", ...clock });
}

export const time = (milliseconds) => (milliseconds ? h("time", {}, timeText(milliseconds)) : "");

// The time is in seconds since 1970.
export function age(since) {
  const seconds = Math.max(0, Date.now() / 1000 - since);
  const [size, unit] = [[86400, "d"], [3600, "h"], [60, "min"]].find(([size]) => seconds >= 2 * size) || [1, "s"];
  return `${Math.floor(seconds / size)} ${unit} old`;
}

// `columns` maps each heading to a function of the row.
export function table(columns, rows) {
  const head = h("tr", {}, Object.keys(columns).map((name) => h("th", { scope: "col" }, name)));
  const body = rows.map((row) => h("tr", {}, Object.values(columns).map((cell) => h("td", {}, cell(row)))));
  return h("div.scroll", {}, h("table", {}, h("thead", {}, head), h("tbody", {}, body)));
}

export function facts(pairs) {
  const shown = Object.entries(pairs).filter(([, value]) => value);
  return h("dl", {}, shown.map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]));
}

export function events(rows) {
  if (!rows.length) return empty("No events yet. Placements, updates and health changes appear here.");
  const subject = (event) => {
    if (event.kind === "request") return h("strong", {}, event.user);
    if (event.stage) return link("projects", event.project);
    const machine = event.machine && link("machines", event.machine);
    return event.units.length ? [link("units", event.units[0]), machine && [" on ", machine]] : machine;
  };
  return h("ul.events", {}, rows.map((event) => h("li", {},
    time(event.time_ms), badge(event.stage ? "project" : event.kind, event.warning ? "warning" : event.kind),
    h("span", {}, subject(event), " ", event.stage ? event.text.replace(/^project '[^']*' /, "") : event.text,
      event.count > 1 && muted(` (${event.count} times since ${timeText(event.first_time_ms)})`)))));
}

// A button that is disabled while `action` runs, and shows its error.
export function button(text, action, kind = "") {
  const element = h(`button${kind}`, { type: "button" }, text);
  element.onclick = async () => {
    element.disabled = true;
    try {
      await action();
    } catch (error) {
      dialog(`${text}: failed`, h("p.error", { role: "alert" }, error.message));
    }
    element.disabled = false;
  };
  return element;
}

export const field = (label, name, properties = {}) => h("label", {}, label, h("input", { name, ...properties }));

// With `submit`, a form that closes when that has succeeded.
export function dialog(title, content, label, submit) {
  const error = h("p.error", { role: "alert" });
  const confirm = submit && h("button.primary", {}, label);
  const cancel = h("button", { type: "button", onclick: () => element.close() }, submit ? "Cancel" : "Close");
  const form = h("form.stack", {}, h("h2", {}, title), content, error, h("div.row", {}, cancel, confirm));
  const element = h("dialog", { onclose: () => element.remove(), "aria-label": title }, form);
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (!submit) return;
    confirm.disabled = true;
    try {
      await submit(Object.fromEntries(new FormData(form)));
      element.close();
    } catch (failure) {
      error.textContent = failure.message;
    }
    confirm.disabled = false;
  };
  document.body.append(element);
  element.showModal();
}
