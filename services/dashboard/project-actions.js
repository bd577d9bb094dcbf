// The buttons of a project's page. Each asks first, and is absent unless the user's role allows it.

import { call } from "./api.js";
import { button, dialog, field, h, list, muted, table } from "./view.js";

function labelled(text, label, action) {
  const element = button(text, action);
  element.ariaLabel = label;
  return element;
}

export function projectActions(path, project, allowed, refresh) {
  const post = (action, request) => call("POST", `${path}/${action}`, JSON.stringify(request));
  const change = (action, request) => post(action, request).then((answer) => {
    if (answer.changed === false) throw new Error("There is nothing to change.");
    refresh();
  });

  function restart(row) {
    const subject = row ? row.service : project;
    const ends = row && (row.job || row.state === "exited");
    const effect = ends ? "It runs once more." : "Replicas restart a few at a time. A service with one container is down until the new one is healthy.";
    const verb = ends ? "Run" : "Restart";
    return allowed.change && labelled(row ? verb : "Restart all", `${verb} ${subject}`, () => dialog(`${verb} ${subject}?`, h("p", {}, effect),
      verb, () => change("restart", { service: row && row.service })));
  }

  function scale(row) {
    const content = () => [field("Replicas", "replicas", { type: "number", min: 0, max: 1000, required: true, value: row.replicas }),
      row.has_volumes && h("p.error", {}, "Replicas share the service's named volumes. Never do that with a database."),
      muted("The next deployment from the Compose file returns to the number in that file.")];
    return allowed.change && row.replicas !== null && labelled("Scale", `Scale ${row.service}`, () => dialog(`Scale ${row.service}?`, content(),
      "Scale", ({ replicas }) => change("scale", { service: row.service, replicas })));
  }

  async function confirmRollback(version) {
    const plan = await post("plan-rollback", { version });
    const shown = (text) => (text === null ? "(none)" : text);
    const values = (row) => row.values.map((value) => h("div", {}, `${value.setting}: ${shown(value.old)} → ${shown(value.new)}`));
    const columns = { Service: (row) => row.service, Action: (row) => row.action, Changes: (row) => [row.changes.join(", "), ...values(row)] };
    dialog(`Roll back ${project} to version ${version}?`, [
      plan.changes.length ? table(columns, plan.changes) : h("p", {}, "No service differs from that version."),
      list([...plan.notes, ...plan.outages].map((note) => muted(note))), plan.warnings.map((warning) => h("p.error", {}, `Warning: ${warning}`)),
    ], "Roll back", () => change("rollback", { version, warnings: plan.warnings }));
  }

  function backUp(volume) {
    const subject = volume || `the volumes of ${project}`;
    const content = () => h("p", { role: "status" }, "A member copies the data to the backup target. The services may pause for a moment.");
    return allowed.backup && labelled(volume ? "Back up" : "Back up all", `Back up ${subject}`, () => {
      const status = content();
      dialog(`Back up ${subject} now?`, status, "Back up now", async () => {
        status.textContent = "The backup is being taken. It goes on if you close this.";
        const { taken } = await post("backup", { volume }).finally(() => { status.textContent = ""; });
        refresh();
        dialog("The backup is complete", list(taken));
      });
    });
  }

  const rollBack = (version) => allowed.change && labelled("Roll back", `Roll back to version ${version}`, () => confirmRollback(version));
  return { restart, scale, rollBack, backUp };
}
