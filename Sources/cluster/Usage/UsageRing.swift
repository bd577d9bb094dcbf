package import Wire

/// One point for each minute of the last day in which a unit ran on this machine.
package struct UsageRing: Equatable, Sendable {
    private struct Series: Equatable {
        var points: [UsagePoint] = []
        var hasNetwork = false
        var hasDisk = false
    }

    private var series: [String: Series] = [:]

    package init(saved: MachineUsage = MachineUsage()) {
        for unit in saved.units.prefix(Limits.units) {
            series[unit.unit] = Series(
                points: UsagePoint.decode(unit.history).suffix(Int(Limits.minutes)),
                hasNetwork: unit.hasNetwork, hasDisk: unit.hasDisk)
        }
    }

    package var saved: MachineUsage {
        MachineUsage(units: series.keys.sorted().map { usage(of: $0, series[$0]!.points) })
    }

    package var isEmpty: Bool { series.isEmpty }

    /// Points from the future go too, so a clock that was set back leaves the rest in order.
    package mutating func add(
        _ points: [String: UsagePoint], _ counters: [String: UsageCounters], at minute: UInt32
    ) {
        for unit in Set(series.keys).union(points.keys) {
            var own = series.removeValue(forKey: unit) ?? Series()
            while let last = own.points.last, last.minute >= minute { own.points.removeLast() }
            own.points.removeFirst(own.points.prefix { minute - $0.minute >= Limits.minutes }.count)
            if let point = points[unit] {
                own.points.append(point)
                (own.hasNetwork, own.hasDisk) = (
                    counters[unit]?.network != nil, counters[unit]?.disk != nil
                )
            }
            if !own.points.isEmpty { series[unit] = own }
        }
        guard series.count > Limits.units else { return }
        let ages = series.map { ($1.points.last?.minute ?? 0, $0) }.sorted(by: <)
        for (_, unit) in ages.dropLast(Limits.units) { series[unit] = nil }
    }

    /// The units that have a point in the requested time. Steps begin at the same minutes on every
    /// machine.
    package func history(_ request: UsageRequest, at minute: UInt32) -> [UnitUsage] {
        let minutes = min(request.minutes, Limits.minutes, minute)
        guard minutes > 0 else { return [] }
        let step = max(min(request.stepMinutes, minutes), (minutes - 1) / Limits.points + 1)
        let first = minute - minutes + 1
        let start = { (point: UsagePoint) in
            point.minute - point.minute % step
        }
        return series.keys.filter { $0.hasPrefix(request.prefix) }.sorted().compactMap { unit in
            let steps = Dictionary(
                grouping: series[unit]!.points.filter { $0.minute >= first }, by: start)
            let points = steps.sorted { $0.key < $1.key }.map { begin, points in
                // The first and the last step are shorter. A minute in which the unit did not run is idle.
                let count =
                    min(UInt64(begin) + UInt64(step), UInt64(minute) + 1)
                    - UInt64(min(max(begin, first), minute))
                return UsagePoint(at: begin, combining: points, over: Int(count), sumsMemory: false)
            }
            return points.isEmpty ? nil : usage(of: unit, points)
        }
    }

    private func usage(of unit: String, _ points: [UsagePoint]) -> UnitUsage {
        UnitUsage(
            unit: unit, history: UsagePoint.encode(points),
            hasNetwork: series[unit]?.hasNetwork == true,
            hasDisk: series[unit]?.hasDisk == true)
    }
}
