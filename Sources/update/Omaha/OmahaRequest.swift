internal import XML

/// What a client reports: the `eventtype` and `eventresult` of an `<event>`.
package struct OmahaEvent: Equatable, Sendable {
    package static let downloadStarted = OmahaEvent(type: 13, result: 1)
    package static let downloadFinished = OmahaEvent(type: 14, result: 1)
    package static let installed = OmahaEvent(type: 800, result: 1)
    /// What update_engine and earlier releases of Martlet send for `installed`. From any application
    /// but Flatcar, Nebraska takes it for the end of the update.
    package static let applied = OmahaEvent(type: 3, result: 1)
    package static let rebooted = OmahaEvent(type: 3, result: 2)
    /// With update_engine's codes.
    package static let abandoned = OmahaEvent(type: 3, result: 0, errorCode: 1)
    package static let downloadFailed = OmahaEvent(type: 3, result: 0, errorCode: 9)
    package static let installFailed = OmahaEvent(type: 3, result: 0, errorCode: 12)
    package static let fellBack = OmahaEvent(type: 3, result: 0, errorCode: 44)

    package var type: Int
    package var result: Int
    package var errorCode: Int64 = 0

    package var isFailure: Bool { type == 3 && result == 0 }
}

/// One `<app>` of a request.
package struct OmahaRequest: Equatable, Sendable {
    /// As the client spells it.
    package var appID: String
    package var machineID: String
    package var alias: String
    package var version: String
    /// The group.
    package var track: String
    package var board: String
    package var acceptsDelta: Bool
    package var checksForUpdate: Bool
    package var pings = false
    package var events: [OmahaEvent]

    package init(
        appID: String, machineID: String, alias: String = "", version: String, track: String,
        board: String = "", acceptsDelta: Bool = false, checksForUpdate: Bool = true,
        events: [OmahaEvent] = []
    ) {
        self.appID = appID
        self.machineID = machineID
        self.alias = alias
        self.version = version
        self.track = track
        self.board = board
        self.acceptsDelta = acceptsDelta
        self.checksForUpdate = checksForUpdate
        self.events = events
    }

    package func document(updater: String) -> [UInt8] {
        let reports = events.map {
            XMLElement(
                "event",
                [
                    "eventtype": "\($0.type)", "eventresult": "\($0.result)",
                    "errorcode": $0.errorCode == 0 ? nil : "\($0.errorCode)",
                ])
        }
        let app = XMLElement(
            "app",
            [
                "appid": appID, "version": version, "track": track, "board": board,
                "machineid": machineID, "machinealias": alias, "delta_okay": "\(acceptsDelta)",
            ],
            (pings ? [XMLElement("ping", ["active": "1"])] : [])
                + (checksForUpdate ? [XMLElement("updatecheck")] : []) + reports)
        return XMLElement(
            "request",
            ["protocol": "3.0", "version": updater, "updaterversion": updater, "ismachine": "1"],
            [XMLElement("os", ["platform": "Martlet"]), app]
        ).document
    }

    package static func parse(_ bytes: [UInt8]) throws(OmahaError) -> [OmahaRequest] {
        let apps = try Omaha.parse(bytes, root: "request").all("app").map(OmahaRequest.init)
        guard (1...8).contains(apps.count) else { throw OmahaError("it must have 1 to 8 <app>s") }
        let isShort = apps.allSatisfy { app in
            [app.appID, app.machineID, app.alias, app.version, app.track, app.board]
                .allSatisfy { $0.utf8.count <= Omaha.valueLimit }
        }
        guard isShort else { throw OmahaError("an attribute is over \(Omaha.valueLimit) bytes") }
        return apps
    }

    private init(_ app: XMLElement) {
        self.init(
            appID: app["appid"], machineID: app["machineid"], alias: app["machinealias"],
            version: app["version"], track: app["track"], board: app["board"],
            acceptsDelta: app["delta_okay"] == "true",
            checksForUpdate: app.child("updatecheck") != nil,
            events: app.all("event").map {
                OmahaEvent(
                    type: Int($0["eventtype"]) ?? 0, result: Int($0["eventresult"]) ?? -1,
                    errorCode: Int64($0["errorcode"]) ?? 0)
            })
        pings = app.child("ping") != nil
    }
}
