import ArgumentParser
import Base
import EventLoop
import Fetch
import Omaha
import ReleaseBundle

/// Simulates Omaha clients: each checks in once, and installs what it is offered.
struct OmahaLoad {
    let url: String
    let machines: Int
    let group: String

    private static let failurePercent = 1

    func run() throws {
        let loop = Loop()
        let client = HTTPClient(on: loop, .init(agent: "martlet-load", timeout: .seconds(10)))
        defer { client.close() }
        func send(_ request: OmahaRequest) throws -> String {
            let body = String(decoding: request.document(updater: "martlet-load"), as: UTF8.self)
            var result: Result<HTTPClient.Response, HTTPClient.Failure>?
            client.send(.init(url: url, body: body, authorization: nil, limit: Omaha.messageLimit))
            { result = $0 }
            _ = loop.run(for: .seconds(20)) { result != nil }
            guard case .success(let response)? = result, response.status == 200 else {
                throw ValidationError(
                    "'\(url)' does not answer as an Omaha server; set --host to its port")
            }
            return String(decoding: response.body, as: UTF8.self)
        }
        var generator = SeededGenerator(seed: 1, name: "omaha")
        var updated = 0
        for number in 1...machines {
            var request = OmahaRequest(
                appID: Omaha.martletID, machineID: Hex.id(generator.next() as UInt64),
                alias: "load-\(number)",
                version: "1", track: group, board: ReleaseBundle.architecture)
            let answer = try send(request)
            guard answer.contains("<manifest") else { continue }
            let offer = answer.split(separator: "<manifest").last?.split(separator: "version=\"")
                .dropFirst().first
            let fails = Int.random(in: 0..<100, using: &generator) < OmahaLoad.failurePercent
            request.checksForUpdate = false
            request.events = [fails ? .installFailed : .rebooted]
            if !fails { request.version = String(offer?.prefix { $0 != "\"" } ?? "") }
            _ = try send(request)
            updated += fails ? 0 : 1
        }
        print("\(machines) machines checked in; \(updated) updated")
    }
}
