extension SystemdBus {
    /// Why a call has no result.
    package struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        package enum Kind: Equatable, Sendable {
            /// systemd refused the request, with this D-Bus error name. Repeating it will not help.
            case rejected(String)
            /// The bus or systemd is busy, is restarting, denies access or did not answer in time. The
            /// request may or may not have taken effect.
            case unavailable
            /// The connection is lost. The request may or may not have taken effect.
            case disconnected
            /// The request could not be encoded, or the reply could not be decoded.
            case malformed
        }

        package var kind: Kind
        package var description: String

        package init(_ kind: Kind, _ description: String) {
            self.kind = kind
            self.description = description
        }

        /// Classifies a D-Bus error reply.
        package init(name: String, message: String?) {
            let isTransient = Failure.transientErrors.contains { name.hasPrefix($0) }
            self.init(isTransient ? .unavailable : .rejected(name), message ?? name)
        }

        /// Whether the same request may succeed later.
        package var isTransient: Bool { kind == .unavailable || kind == .disconnected }

        /// Whether systemd does not know the unit, or has not loaded it.
        package var isNoSuchUnit: Bool { kind == .rejected("\(SystemdBus.manager).NoSuchUnit") }

        private static let transientErrors =
            [
                "NoReply", "Timeout", "TimedOut", "LimitsExceeded", "NoMemory", "ServiceUnknown",
                "NameHasNoOwner", "Disconnected", "NoServer", "Spawn.", "AccessDenied",
            ].map { "org.freedesktop.DBus.Error.\($0)" }
            + ["ShuttingDown", "TransactionIsDestructive", "DiskFull"].map {
                "\(SystemdBus.manager).\($0)"
            }
    }
}

extension Result where Failure == SystemdBus.Failure {
    /// The failure, if any.
    package var failure: SystemdBus.Failure? {
        if case .failure(let failure) = self { failure } else { nil }
    }
}
