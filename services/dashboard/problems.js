import { badge, code, h, link, list, muted, time } from "./view.js";

const pages = { service: "#/units", volume: "#/units", rollout: "#/releases" };

function subject({ subject_kind: kind, subject: name }) {
  if (kind === "machine" || kind === "unit" || kind === "project") return link(`${kind}s`, name);
  if (kind in pages) return [`${kind} `, h("a.name", { href: pages[kind] }, name)];
  if (kind === "image" || kind === "domain") return [`${kind} `, h("strong", {}, name)];
  return h("strong", {}, kind === "member" ? `store member ${name}` : `the ${name}`);
}

export const problemList = (problems) => list(problems.map((problem) => h("div.problem", { title: problem.id },
  h("div", {}, badge(problem.severity), " ", subject(problem), " ", problem.cause),
  h("small", {}, muted("Since "), time(Date.parse(problem.since)), muted(". Next: "), code(problem.command)))));
