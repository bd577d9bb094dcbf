// What a project's services use: the present figures beside their limits, and a graph of each.

/* global Chart */
import { get } from "./api.js";
import { requests } from "./project-requests.js";
import { chartOptions, colors } from "./version-chart.js";
import { badge, bytes, card, counted, empty, h, muted, table, timeText } from "./view.js";

const interval = 5000;
const percent = (cores) => `${Number((cores * 100).toFixed(cores < 0.01 ? 2 : 1))} %`;
const rate = (count) => `${bytes(count)}/s`;
const pair = (one, other) => (one === null ? "–" : `${rate(one)} / ${rate(other)}`);
const limited = (text, limit, format) => [text, limit !== null && muted(` of ${format(limit)}`)];

// A point is the time, CPU, memory, and the bytes received, sent, read and written.
const graphs = [
  { title: "CPU", format: percent, value: (point) => point[1], least: 0.01 },
  { title: "Memory", format: bytes, value: (point) => point[2], least: 1 << 20 },
  { title: "Network, in and out", format: rate, value: (point) => point[3] + point[4], least: 1024, field: "network_in" },
  { title: "Disk, read and written", format: rate, value: (point) => point[5] + point[6], least: 1024, field: "disk_read" },
];

function figures(services, color) {
  const rows = services.flatMap((row) => [row, ...row.replicas.length > 1 ? row.replicas : []]);
  const swatch = (row) => {
    const element = h("span.swatch");
    element.style.background = color(row);
    return element;
  };
  const name = (row) => (row.replicas ? h("span.name", {}, swatch(row), row.service)
    : h("span.name.muted.indented", {}, `${row.unit.replace(/^.*:|\.service$/g, "")} on ${row.machine}`));
  const running = (text) => (row) => (row.replicas && !row.replicas.length ? "–" : h("span.name", {}, text(row)));
  return table({
    Service: (row) => [name(row), row.replicas && row.oom_kills > 0 && [" ", badge(`out of memory: ${counted(row.oom_kills, "kill")}`, "bad")]],
    CPU: running((row) => limited(percent(row.cpu), row.cpu_limit, percent)),
    Memory: running((row) => limited(bytes(row.memory), row.memory_limit, bytes)),
    "Network in / out": running((row) => pair(row.network_in, row.network_out)),
    "Disk read / write": running((row) => pair(row.disk_read, row.disk_write)),
  }, rows);
}

// Minutes in which a service did not run leave a gap in its line.
function points(row, graph, minutes) {
  const now = [Date.now() / 1000, row.cpu, row.memory, row.network_in, row.network_out, row.disk_read, row.disk_write];
  const all = [...row.history, ...row.replicas.length ? [now] : []];
  const step = 60 * Math.ceil(minutes / 144);
  return all.flatMap((point, index) => [
    ...index > 0 && point[0] - all[index - 1][0] > 2.5 * step ? [{ x: (point[0] - step) * 1000, y: null }] : [],
    { x: point[0] * 1000, y: graph.value(point) }]);
}

const isDrawn = (point) => Boolean(point) && point.y !== null;

// About three steps, each a round number of percent or a power of two of bytes.
function stepSize(graph, datasets) {
  const third = Math.max(graph.least, ...datasets.flatMap((set) => set.data.map((point) => point.y))) / 3;
  const decade = 10 ** Math.floor(Math.log10(third));
  return graph.format === percent ? decade * [1, 2, 5, 10].find((factor) => factor * decade >= third) : 2 ** Math.ceil(Math.log2(third));
}

function draw(graph, services, minutes, color) {
  const shown = services.filter((row) => !graph.field || row[graph.field] !== null);
  graph.element.hidden = !shown.length;
  const datasets = shown.map((row) => ({ label: row.service, data: points(row, graph, minutes), borderColor: color(row), backgroundColor: color(row),
    borderWidth: 2, pointRadius: ({ dataIndex: index, dataset: { data } }) => (isDrawn(data[index - 1]) || isDrawn(data[index + 1]) ? 0 : 2) }));
  const first = Math.min(Date.now() - 5 * 60e3, ...datasets.map((set) => (set.data.length ? set.data[0].x : Infinity)));
  const options = chartOptions(Math.max(first, Date.now() - minutes * 60e3), Date.now());
  Object.assign(options.scales.y, { stacked: false, suggestedMax: graph.least, ticks: { ...options.scales.y.ticks, precision: undefined, stepSize: stepSize(graph, datasets), callback: graph.format } });
  const span = options.scales.x.max - options.scales.x.min;
  const step = 60e3 * [2, 5, 10, 20, 60, 120, 240, 480].find((size) => size * 60e3 * 3.5 >= span);
  Object.assign(options.scales.x.ticks, { stepSize: step, callback: (value) => timeText(value).slice(-8, -3) });
  options.interaction = { mode: "nearest", intersect: false };
  options.plugins.legend.display = false;
  options.plugins.tooltip.callbacks.label = (item) => `${item.dataset.label}: ${graph.format(item.parsed.y)}`;
  const highest = datasets.map((set) => `${set.label} ${graph.format(Math.max(0, ...set.data.map((point) => point.y)))}`);
  graph.canvas.setAttribute("aria-label", `${graph.title}, at the most: ${highest.join("; ")}`);
  if (!graph.chart) graph.chart = new Chart(graph.canvas, { type: "line" });
  Object.assign(graph.chart, { data: { datasets }, options });
  graph.chart.update();
}

export function projectUsage(page, path) {
  const period = h("select", { "aria-label": "Period of the graphs" }, h("option", { value: 60 }, "Last hour"), h("option", { value: 1440 }, "Last day"));
  const present = h("div.stack", {}, empty("Measuring…"));
  const domains = requests();
  const own = graphs.map((graph) => {
    const canvas = h("canvas", { role: "img" });
    return { ...graph, canvas, element: h("figure", { hidden: true }, h("figcaption.muted", {}, graph.title), h("div.chart.small", {}, canvas)) };
  });
  const { signal } = page.controller;
  let timer, latest;
  async function load() {
    clearTimeout(timer);
    const minutes = Number(period.value);
    const request = latest = document.hidden ? Promise.resolve() : get(`${path}/usage`, { minutes }).catch((error) => ({ error }));
    const data = await request;
    if (signal.aborted || request !== latest) return;
    timer = setTimeout(load, interval);
    if (!data) return;
    if (data.error) return present.replaceChildren(empty(data.error instanceof TypeError ? "This cannot be loaded now." : data.error.message));
    const services = data.services.filter((row) => row.replicas.length || row.history.length || row.oom_kills).sort((one, other) => one.name.localeCompare(other.name));
    const color = (row) => colors[services.indexOf(row) % colors.length];
    const scrolled = present.firstChild.scrollLeft;
    present.replaceChildren(services.length ? figures(services, color) : empty("Nothing is running."),
      ...data.missing.map(({ machine, reason }) => h("p.error", {}, `The figures of ${machine} are missing: ${reason}.`)));
    present.firstChild.scrollLeft = scrolled;
    domains.show(data.domains || []);
    for (const graph of own) draw(graph, services, minutes, color);
  }
  period.onchange = load;
  signal.addEventListener("abort", () => {
    clearTimeout(timer);
    for (const graph of own) if (graph.chart) graph.chart.destroy();
  });
  Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
  load();
  return [domains.element, card(["Usage", period], h("div.graphs", {}, own.map((graph) => graph.element)), present)];
}
