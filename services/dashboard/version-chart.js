/* global Chart */
import { counted, h, timeText } from "./view.js";

export const colors = ["#4c7cf0", "#1fa97a", "#e39a24", "#a36be8", "#e5659a", "#22a5c4", "#8aa32b", "#d9683a", "#8790a3"];
const ink = "#7d869a";

export function chartOptions(first, last) {
  const label = (value) => timeText(value).split(", ")[last - first > 2 * 86400e3 ? 0 : 1];
  const grid = { color: `${ink}26`, drawBorder: false };
  return {
    animation: false, maintainAspectRatio: false, interaction: { mode: "index", intersect: false },
    scales: {
      x: { type: "linear", min: first, max: last, grid: { display: false },
        ticks: { color: ink, maxTicksLimit: 6, maxRotation: 0, includeBounds: false, callback: label } },
      y: { stacked: true, beginAtZero: true, grid, ticks: { color: ink, precision: 0, maxTicksLimit: 6 } },
    },
    plugins: {
      legend: { position: "bottom", labels: { color: ink, boxWidth: 10, boxHeight: 10, padding: 18 } },
      tooltip: { callbacks: { title: (items) => timeText(items[0].parsed.x) } },
    },
  };
}

// Returns a function that draws samples into one canvas, as stacked areas.
export function versionChart(page) {
  const canvas = h("canvas", { role: "img" });
  const element = h("div.chart", {}, canvas);
  let chart;
  Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
  page.controller.signal.addEventListener("abort", () => chart && chart.destroy());
  return (samples) => {
    const latest = samples[samples.length - 1];
    const points = [...samples, { time: Math.max(latest.time + 1, Date.now() / 1000), counts: latest.counts }];
    const counts = points.map((point) => new Map(Object.entries(point.counts)));
    const versions = [...new Set(counts.flatMap((map) => [...map.keys()]))];
    const datasets = versions.map((version, index) => ({
      label: `Version ${version.slice(0, 24)}, now on ${counted(counts[counts.length - 1].get(version) || 0, "machine")}`,
      data: points.map((point, place) => ({ x: point.time * 1000, y: counts[place].get(version) || 0 })),
      borderColor: colors[index % colors.length], backgroundColor: `${colors[index % colors.length]}55`,
      borderWidth: 2, pointRadius: 0, stepped: true, fill: index ? "-1" : "origin",
    }));
    canvas.setAttribute("aria-label", `Machines by version: ${datasets.map((set) => set.label).join("; ")}`);
    queueMicrotask(() => {
      if (chart) chart.destroy();
      const range = [points[0].time * 1000, points[points.length - 1].time * 1000];
      chart = new Chart(canvas, { type: "line", data: { datasets }, options: chartOptions(...range) });
    });
    return element;
  };
}
