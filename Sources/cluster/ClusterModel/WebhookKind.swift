internal import Wire

/// The URLs that the cluster calls. The raw value is the name in messages.
package enum WebhookKind: String, CaseIterable, Sendable {
    /// It is told when a problem begins, changes and ends.
    case problems = "webhook"
    /// It is called every minute while there is no error.
    case heartbeat

    package var urlKey: [UInt8] {
        self == .problems ? SystemKeys.webhookURL : SystemKeys.heartbeatURL
    }

    package var statusKey: [UInt8] {
        self == .problems ? SystemKeys.webhookStatus : SystemKeys.heartbeatStatus
    }

    /// Such as "martlet webhook show --heartbeat".
    package func command(_ verb: String) -> String {
        "martlet webhook \(verb)" + (self == .heartbeat ? " --heartbeat" : "")
    }
}
