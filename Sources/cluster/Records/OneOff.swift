package import UnitFiles

/// How the unit of a `martlet compose run` is told from others.
package enum OneOff {
    /// The word in `PodmanArgs=` for which the agent starts the container only when a client attaches.
    /// podman refuses it, so a machine of an earlier release never runs the command.
    package static let marker = "--attach-client"

    private static let infix = ".run-"

    /// Such as "shop:web.run-1.service". The unit of a service has no dot in its name.
    package static func name(_ number: Int, beside unit: UnitName) -> UnitName? {
        try? UnitName("\(unit.stem.prefix { $0 != "@" })\(infix)\(number).service")
    }

    package static func isName(_ unit: String) -> Bool {
        let parts = unit.split(separator: infix)
        return parts.count == 2 && parts[0].contains(":") && parts[1].hasSuffix(".service")
            && UInt(parts[1].dropLast(".service".count)) != nil
    }
}
