// Sign-in, navigation, and the stream of changes.

import { call, follow, session, signIn } from "./api.js";
import { application } from "./applications.js";
import { machine, machines } from "./machines.js";
import { overview } from "./overview.js";
import { Page } from "./page.js";
import { project } from "./project.js";
import { projects } from "./projects.js";
import { releases } from "./releases.js";
import { timeline, unit, units } from "./units.js";
import { code, field, h, timeText } from "./view.js";

// The server speaks every second.
const silenceLimit = 5000;
const $ = (selector) => document.querySelector(selector);
const pages = new Map([["machines", [machines, machine]], ["units", [units, unit]], ["releases", [releases]],
  ["timeline", [timeline, timeline]], ["applications", [units, application]], ["projects", [projects, project]]]);
const live = { changes: -1, heard: Date.now(), fresh: Date.now(), stale: null, stream: null };
let page = new Page();

function show(title, build) {
  page.controller.abort();
  page = new Page();
  document.title = `${title} · Martlet`;
  $("main").replaceChildren(...[build()].flat());
  $("nav").hidden = $("#sign-out").hidden = !session.user;
  for (const item of document.querySelectorAll("nav a")) item.hidden = Boolean(session.projects) && item.hash !== "#/projects";
  $("#user").textContent = session.user && session.user + (session.write || session.projects ? "" : " (read-only)");
  page.refresh();
}

function navigate() {
  if (location.hash.startsWith("#ticket=")) return start();
  if (!session.user) return undefined;
  const [, section = "", name = ""] = location.hash.split("/");
  if (session.projects && section !== "projects") return location.replace("#/projects");
  const render = (pages.get(section) || [])[name ? 1 : 0] || overview;
  let title = "Overview";
  for (const item of document.querySelectorAll("nav a")) {
    item.removeAttribute("aria-current");
    if (item.hash !== `#/${section === "applications" ? "units" : section}`) continue;
    item.setAttribute("aria-current", "page");
    title = item.textContent;
  }
  show(title, () => render(page, decodeURIComponent(name)));
  return $("main").focus({ preventScroll: true });
}

function askToSignIn(message = "") {
  session.user = "";
  disconnect();
  const error = h("p.error", { role: "alert" }, message);
  const form = h("form.card.sign-in", {}, h("h1", {}, "Sign in"),
    field("Store user", "user", { required: true, autocomplete: "username" }),
    field("Password", "password", { required: true, type: "password", autocomplete: "current-password" }),
    error, h("button.primary", {}, "Sign in"), h("p.muted", {}, "Or run ", code("martlet dashboard"), " for a link that signs you in."));
  form.onsubmit = (event) => {
    event.preventDefault();
    signIn(Object.fromEntries(new FormData(form))).then(begin, (failure) => { error.textContent = failure.message; });
  };
  show("Sign in", () => form);
  form.elements.user.focus();
}

function disconnect() {
  if (live.stream) live.stream.abort();
  live.stream = null;
}

function connect() {
  const stream = new AbortController();
  Object.assign(live, { stream, changes: -1, connected: Date.now() });
  follow("changes", ({ changes, stale }) => {
    if (changes !== live.changes && !document.hidden) {
      live.changes = changes;
      page.refresh();
    }
    Object.assign(live, { stale, heard: Date.now(), fresh: stale ? live.fresh : Date.now() });
  }, stream.signal).catch(() => {}).then(() => { if (live.stream === stream) live.stream = null; });
}

function watchConnection() {
  const isSilent = Date.now() - live.heard > silenceLimit;
  const reason = session.user && (isSilent ? "the server does not answer" : live.stale);
  const notice = reason ? `This page shows data from ${timeText(live.fresh)}: ${reason}.` : "";
  if ($("#stale").textContent !== notice) $("#stale").textContent = notice;
  $("#stale").hidden = !reason;
  if (isSilent && Date.now() - live.connected > silenceLimit) disconnect();
  if (session.user && !live.stream) connect();
}

function begin() {
  disconnect();
  live.heard = live.fresh = Date.now();
  navigate();
  connect();
}

async function start() {
  const ticket = new URLSearchParams(location.hash.slice(1)).get("ticket");
  if (ticket) history.replaceState(null, "", "#/");
  try {
    if (ticket) await signIn({ ticket });
    else await call("GET", "session").then((known) => Object.assign(session, known), () => signIn({}));
    begin();
  } catch (error) {
    askToSignIn(ticket ? error.message : "");
  }
}

function setTheme(theme) {
  localStorage.setItem("theme", theme);
  document.documentElement.dataset.theme = theme;
  $("#theme").textContent = `Theme: ${theme}`;
}

$("#theme").onclick = (event) => {
  event.preventDefault();
  setTheme({ auto: "light", light: "dark" }[document.documentElement.dataset.theme] || "auto");
};
$("#sign-out").onclick = (event) => {
  event.preventDefault();
  call("DELETE", "session").catch(() => {}).then(() => askToSignIn());
};
session.onEnd = () => session.user && askToSignIn("The session has ended.");
window.onhashchange = navigate;
setTheme(localStorage.getItem("theme") || "auto");
setInterval(watchConnection, 1000);
start();
