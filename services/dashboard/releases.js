import { act, call, get, session, upload } from "./api.js";
import { badge, bar, button, bytes, card, code, counted, dialog, empty, field, h, link, list, muted, number, table } from "./view.js";

const rate = (failed, all) => (all ? `${((100 * failed) / all).toFixed(failed ? 1 : 0)} %` : "–");

export function rolloutSummary(rollout) {
  return [
    h("div.row", {}, badge(rollout.phase), rollout.summary),
    bar(rollout.updated, rollout.machines.length, rollout.phase === "running" ? "updating" : rollout.phase, "Machines updated"),
  ];
}

function rolloutCard(rollout) {
  const advice = session.write ? " Upload one, and check its plan." : "";
  if (!rollout) return card("Rollout", empty(`No release has been rolled out yet.${advice}`));
  const confirmed = (label, action, text) => button(label, () => dialog(`${label}?`, h("p", {}, text), label, () => act(action)));
  const controls = session.write && rollout.active && [
    ["paused", "halted"].includes(rollout.phase) ? button("Resume", () => act("resume")) : button("Pause", () => act("pause")),
    confirmed("Roll back", "roll-back", "The updated machines reboot into their previous version, one at a time."),
    confirmed("Abort", "abort", "Each machine stays on the version that it has now."),
  ];
  const figure = (label, value) => h("div.tile.stack", {}, muted(label), h("strong", {}, value));
  return card([`Rollout of version ${rollout.version}`, controls], rolloutSummary(rollout),
    h("div.tiles", {}, figure("Updated", [rollout.updated, h("small", {}, ` of ${rollout.machines.length}`)]),
      figure("Failure rate", rate(rollout.failed, rollout.failed + rollout.updated)),
      figure("Saved by deltas", bytes(rollout.bytes_saved))),
    table({
      Machine: (row) => link("machines", row.machine), State: (row) => badge(row.state), From: (row) => row.previous,
      Now: (row) => row.version, Progress: (row) => muted(row.progress),
    }, rollout.machines));
}

function patchesCard(patches) {
  return patches.rows.length > 0 && card("Patches",
    list(patches.rows.map((row) => [muted(`${row.label}: `), row.text])),
    patches.status.changes.length > 0 && table({
      Package: (row) => row.name, From: (row) => row.from || "–", To: (row) => row.to || "–",
      Archive: (row) => (row.security ? badge("security", "warning") : "main"),
    }, patches.status.changes));
}

async function showPlan(file, options = {}) {
  const plan = await act("plan", { file, ...options });
  const option = (name, text) => h("label.check", {}, h("input", {
    type: "checkbox", checked: Boolean(options[name]),
    onchange: (event) => {
      event.target.closest("dialog").close();
      showPlan(file, { ...options, [name]: event.target.checked }).catch((error) => dialog("Plan: failed", error.message));
    },
  }), text);
  const mayStart = plan.machines.length > 0 && !plan.blockers.length;
  dialog(`Plan for version ${plan.version}`, [
    list([...plan.blockers.map((text) => [badge("blocker", "bad"), " ", text]),
      ...plan.warnings.map((text) => [badge("warning"), " ", text])]),
    plan.machines.length ? table({
      Wave: (row) => `${row.wave}${row.canary ? " (canary)" : ""}`,
      Machine: (row) => row.machine, Role: (row) => row.role, From: (row) => row.version,
      "Units that are down": (row) => row.outages.join(", ") || "–",
      "Units that move": (row) => row.moves.join(", ") || "–",
    }, plan.machines) : empty("Every machine runs this version."),
    option("now", "Ignore maintenance windows"), option("allow-downgrade", "Allow a downgrade"),
  ], `Update ${counted(plan.machines.length, "machine")}`, mayStart && (() => act("rollout", { file, ...options })));
}

function filesCard(files, page) {
  const done = (action) => async () => { await action(); page.refresh(); };
  const offer = (file) => dialog(`Offer ${file} to Omaha clients`, [
    field("Application", "app", { placeholder: "martlet" }),
    field("Version, unless it is a Martlet release", "payload-version"),
  ], "Add release", (form) => act("add-release", { file, ...form }));
  const remove = (file) => dialog(`Delete ${file}?`, muted("Machines keep their own copies."), "Delete",
    done(() => call("DELETE", `files/${encodeURIComponent(file)}`)));
  const controls = ({ name }) => session.write && h("div.row", {},
    !name.includes(".from-") && button("Plan rollout", () => showPlan(name), ".primary"),
    button("Offer to clients", () => offer(name)), button("Delete", () => remove(name)));
  return card("Release files", files.length
    ? table({ File: (file) => file.name, Size: (file) => bytes(file.size), "": controls }, files)
    : empty("No files yet. ", code("compose/image"), " builds a release bundle."));
}

function applicationCard(application) {
  const app = application.id;
  const setChannel = (channel = {}) => dialog("Set a channel", [
    field("Channel", "channel", { required: true, value: channel.name || "" }),
    h("label", {}, "Version", h("select", { name: "version" },
      application.versions.map((version) => h("option", { value: version, selected: version === channel.version }, version)))),
  ], "Save", (form) => act("set-channel", { app, ...form }));
  const setGroup = (group = {}) => dialog("Set a group", [
    field("Group", "group", { required: true, value: group.name || "" }),
    field("Channel", "channel", { required: true, value: group.channel || "" }),
    field("Stages (empty: unchanged)", "stages", { placeholder: "5%:1h,25%:4h" }),
    field("Halt above this percentage of failures (empty: unchanged)", "max-failures", { inputMode: "numeric" }),
  ], "Save", (form) => act("set-group", { app, ...form }));
  const controls = (group) => session.write && h("div.row", {}, button("Edit", () => setGroup(group)),
    group.state === "running" ? button("Pause", () => act("pause-group", { app, group: group.name }))
      : button("Resume", () => act("resume-group", { app, group: group.name })));
  return card([`Omaha application: ${application.name}`,
    session.write && [button("Set channel", () => setChannel()), button("Add group", () => setGroup())]],
  application.channels.length ? h("div.row", {}, muted("Channels"),
    application.channels.map((channel) => code(`${channel.name} → ${channel.version}`))) : muted("No channels yet."),
  application.groups.length ? table({
    Group: (group) => group.name, State: (group) => [badge(group.state), group.halt && h("p.error", {}, group.halt)],
    Channel: (group) => group.channel, Version: (group) => group.version || "–", Stage: (group) => `${group.percent} %`,
    Updated: (group) => [bar(group.updated, group.offered, "updating", "Updated"),
      h("small.muted", {}, `${number(group.updated)} of ${number(group.offered)} offered`)],
    "Failure rate": (group) => rate(group.failed, group.offered), "": controls,
  }, application.groups) : empty("A group decides which channel its machines follow, and in which stages."));
}

function uploader(page) {
  const status = h("span.muted", { role: "status" });
  const input = h("input", { type: "file", multiple: true, hidden: true });
  input.onchange = async () => {
    try {
      for (const file of [...input.files]) {
        await upload(file, (share) => { status.textContent = `Uploading ${file.name}: ${Math.round(share * 100)} %`; });
      }
    } catch (error) {
      dialog("Upload: failed", h("p.error", { role: "alert" }, error.message));
    }
    status.textContent = input.value = "";
    page.refresh();
  };
  return [status, input, button("Upload release", () => input.click(), ".primary")];
}

export function releases(page) {
  return [h("div.row", {}, h("h1", {}, "Releases"), session.write && uploader(page)),
    page.region(() => get("releases"), (data) => [
      rolloutCard(data.rollout), patchesCard(data.patches), filesCard(data.files, page), ...data.applications.map(applicationCard),
      !data.applications.length && card("Channels and groups",
        empty("Offer a release file to clients to update machines outside the cluster over Omaha.")),
    ])];
}
