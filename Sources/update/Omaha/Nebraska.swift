/// The statuses that Nebraska adds to the protocol, and its rule for versions.
package enum Nebraska {
    /// The answer to every check between the events that begin and end an update.
    package static let inProgress = "error-updateInProgressOnInstance"
    /// The answer to a client whose version is not a semantic one.
    package static let registrationFailed = "error-instanceRegistrationFailed"

    /// The statuses that only mean "not now", with their reasons.
    package static let postponements = [
        "error-noPackageFound": "the group's channel has no release",
        "error-updatesDisabled": "the group's updates are disabled, or limited to office hours",
        "error-maxUpdatesPerPeriodLimitReached":
            "the group has reached its limit of updates for this period",
        "error-maxConcurrentUpdatesLimitReached":
            "the group has reached its limit of concurrent updates",
        "error-maxTimedOutUpdatesLimitReached": "too many updates of the group have timed out",
    ]

    /// The version with which to repeat a check that got this response, such as 1.0.0 for 1, or nil.
    /// It is not sent at first, because martlet-update-server needs the exact version.
    package static func retryVersion(for version: String, after response: OmahaResponse) -> String?
    {
        guard response == .refused(registrationFailed) else { return nil }
        let core = version.prefix { !"~-+".contains($0) }
        let parts = core.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { UInt64($0) }
        guard numbers.count == parts.count, numbers.count <= 3 else { return nil }
        let padded = (numbers + [0, 0]).prefix(3).map { "\($0)" }.joined(separator: ".")
        let semantic = padded + String(version[core.endIndex...]).replacing("~", with: "-")
        return semantic == version ? nil : semantic
    }
}
