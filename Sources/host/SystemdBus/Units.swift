internal import CSystemd

extension SystemdBus {
    /// A unit's state, as `systemctl` shows it.
    package struct Unit: Equatable, Sendable {
        package var name: String
        /// "active", "reloading", "inactive", "failed", "activating" or "deactivating".
        package var active: String
        package var sub: String
        /// Why a service last failed; see `watchFailures`.
        package var failure = ""
        /// How its main process last ended; nil in a listing.
        package var exit: ExitStatus?

        package init(name: String, active: String, sub: String) {
            self.name = name
            self.active = active
            self.sub = sub
        }
    }

    /// Lists all units that systemd has in memory.
    package func listUnits(then: @escaping Completion<[Unit]>) {
        call("ListUnits", read: SystemdBus.units, then: then)
    }

    private static func units(in reply: Reply) -> [Unit]? {
        reply.array("(ssssssouso)") {
            let name = reply.text()
            reply.skip("ss")
            guard let name, let active = reply.text(), let sub = reply.text() else { return nil }
            reply.skip("souso")
            return Unit(name: name, active: active, sub: sub)
        }
    }

    /// The paths of a unit's file and drop-ins, in the order in which systemd reads them.
    package func unitFiles(of unit: String, then: @escaping Completion<[String]>) {
        get("FragmentPath", of: unit, read: Reply.string) { [self] result in
            switch result {
            case .failure(let failure): then(.failure(failure))
            case .success(let fragment):
                get("DropInPaths", of: unit, read: { $0.variants() }) {
                    then($0.map { (fragment.isEmpty ? [] : [fragment]) + $0 })
                }
            }
        }
    }

    /// The path of a service's cgroup; nil if it has none.
    package func controlGroup(of service: String, then: @escaping Completion<String?>) {
        get("ControlGroup", of: service, interface: "Service", read: Reply.string) {
            then($0.map { $0.isEmpty ? nil : $0 })
        }
    }

    /// Clears a unit's failed state and its start rate limit. A unit that is not loaded has neither.
    package func resetFailed(_ unit: String, then: @escaping Completion<Void> = { _ in }) {
        call("ResetFailedUnit", [unit], read: Reply.nothing) {
            then($0.failure?.isNoSuchUnit == true ? .success(()) : $0)
        }
    }

    /// Reloads all unit files, and completes when that is done.
    package func daemonReload(then: @escaping Completion<Void>) {
        call("Reload", timeout: Limits.reloadTimeout, read: Reply.nothing, then: then)
    }

    private func get<Value>(
        _ property: String, of unit: String, interface: String = "Unit",
        read: @escaping (Reply) -> Value?, then: @escaping Completion<Value>
    ) {
        call(
            "Get", ["\(SystemdBus.manager).\(interface)", property],
            path: SystemdBus.path(of: unit),
            interface: SystemdBus.properties, read: read, then: then)
    }

    static let properties = "org.freedesktop.DBus.Properties"

    static func path(of unit: String) -> String {
        var path: UnsafeMutablePointer<CChar>?
        guard unsafe sd_bus_path_encode("\(root)/unit", unit, &path) >= 0 else { return root }
        defer { unsafe path?.deallocateFromC() }
        return unsafe String(cString: path!)
    }

    static func name(of path: String) -> String? {
        var name: UnsafeMutablePointer<CChar>?
        guard unsafe sd_bus_path_decode(path, "\(root)/unit", &name) > 0 else { return nil }
        defer { unsafe name?.deallocateFromC() }
        return unsafe String(cString: name!)
    }
}
