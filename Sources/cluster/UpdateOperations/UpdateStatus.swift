package import Base
internal import ClusterModel
package import Wire

extension SlotStatus {
    package var stateName: String {
        switch state {
        case .slotEmpty: "empty"
        case .slotTrial: "trial"
        case .slotGood: "good"
        case .slotBad: "bad"
        case .unrecognized: "unknown"
        }
    }

    package var json: JSON {
        JSON([
            "name": .string(name), "version": .string(version), "state": .string(stateName),
            "tries_left": .integer(Int64(triesLeft)), "running": .bool(running),
            "next": .bool(next),
        ])
    }
}

/// The answers of `update status` and `update why`.
extension UpdateStatusResponse {
    package var runningSlot: SlotStatus? { slots.first(where: \.running) }
    package var nextSlot: SlotStatus? { slots.first(where: \.next) }

    package var json: JSON {
        JSON([
            "machine": .string(machine), "boot": .string(boot),
            "version": .string(runningSlot?.version ?? ""), "activity": .string(activity),
            "detail": .string(detail), "slots": .array(slots.map(\.json)),
            "failed_version": .string(failedVersion), "failure": .string(failure),
            "hold": .string(record?.hold ?? ""),
            "alarms": .array((record?.alarms ?? []).map(JSON.string)),
            "newest_package": record.flatMap {
                $0.newestPackage == 0 ? nil : .string(UTC.text(seconds: $0.newestPackage))
            } ?? .null,
            "source": .string(source), "last_check": .string(lastCheck),
        ])
    }

    /// The detail of an idle or installing daemon says by itself what it does or waits for.
    package var activityText: String {
        detail.isEmpty
            ? activity
            : activity == "idle" || activity == "installing" ? detail : "\(activity): \(detail)"
    }

    /// A hold, alarms and failures, a line each.
    package var problems: [String] {
        var lines = (record?.hold ?? "").isEmpty ? [] : ["on hold: \(record!.hold)"]
        lines += (record?.alarms ?? []).map { "alarm: \($0)" }
        if !rebootCalledOff.isEmpty {
            lines.append("the reboot was called off: \(rebootCalledOff)")
        }
        if let last = record?.failure, !last.booted {
            lines.append("cannot change to version \(last.version): \(last.reason)")
        }
        return lines + (failure.isEmpty ? [] : ["version \(failedVersion) failed: \(failure)"])
    }

    /// What the machine waits for, and why its last update failed, a line each.
    package var reasons: [String] {
        guard let record else {
            return [detail.isEmpty ? "its martlet-update is too old to explain" : detail]
        }
        var lines =
            activity != "idle"
            ? ["it is \(activityText)"] : detail.isEmpty ? [] : ["it is \(detail)"]
        if source.isEmpty, record.followsSource {
            lines.append("it takes the cluster's patches; see 'martlet update patches'")
        } else if source.isEmpty {
            lines.append(
                "it has no 'server' or 'source' in /etc/martlet/update.conf, so only a rollout or an installation updates it"
            )
        } else {
            lines += [
                "its source is \(source)",
                "last check: \(lastCheck.isEmpty ? "none since the daemon started" : lastCheck)",
            ]
        }
        if !record.windows.isEmpty {
            lines.append(
                "it reboots only in these windows: \(record.windows.joined(separator: "; "))")
        }
        return lines + problems
    }

    package var explanationJSON: JSON {
        JSON([
            "machine": .string(machine), "reasons": .array(reasons.map(JSON.string)),
            "failure_log": .array(failureLog.map(JSON.string)),
        ])
    }
}
