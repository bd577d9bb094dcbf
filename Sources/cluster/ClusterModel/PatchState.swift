package import Wire

/// The keys of proto/patch.proto.
package struct PatchState: Equatable, Sendable {
    package var settings = PatchSettings()
    package var record = PatchRecord()
    /// What the job is doing; nil if none runs.
    package var job: String?

    package init() {}

    /// When the cluster changes by itself, in UTC.
    package var windows: [MaintenanceWindow] {
        let given = settings.windows.compactMap(MaintenanceWindow.init)
        return given.isEmpty ? [.weekly] : given
    }

    /// `time` is in seconds since 1970.
    package func isWindowOpen(at time: UInt64) -> Bool {
        windows.contains { $0.contains(localTime: Int(clamping: time)) }
    }

    /// Such as "Sun 02:00 4h UTC".
    package var windowText: String { windows.map(\.text).joined(separator: "; ") + " UTC" }

    static func owns(_ key: [UInt8]) -> Bool {
        [SystemKeys.patchSettings, SystemKeys.patchRecord, SystemKeys.patchJob].contains(key)
    }

    mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        switch key {
        case SystemKeys.patchSettings: settings = PatchSettings(stored: value) ?? PatchSettings()
        case SystemKeys.patchRecord: record = PatchRecord(stored: value) ?? PatchRecord()
        default: job = value.map { String(decoding: $0, as: UTF8.self) }
        }
    }
}
