import Base
import Catalog
import DNS
import Names
import Wire

/// What must hold for any datagram: NamesFuzz looks for bytes where it does not.
enum NamesProperty {
    static let house = small()

    /// A service and some of SkyDNS's names.
    private static func small() -> (names: NameResolver, catalog: Catalog) {
        var names = NameResolver(
            domain: DomainName("martlet")!, skyDomain: DomainName("skydns.local")!)
        var catalog = Catalog()
        let instance = Instance(
            service: "web", machine: "m1", unit: "u", address: "10.0.0.1", port: 80, tags: ["v1"])
        for number in 0..<40 {
            catalog.set("web/\(number)", of: "web", instance)
            names.sky.set(
                "/local/skydns/\(number)", SkyRecord(Array(#"{"host":"10.0.0.\#(number)"}"#.utf8)))
        }
        names.sky.set("/local/skydns/a", SkyRecord(Array(#"{"host":"b.skydns.local"}"#.utf8)))
        return (names, catalog)
    }

    /// Every question gets an answer that can be read, and is no longer than the asker wants.
    static func check(_ bytes: [UInt8]) {
        if let response = Response(reading: bytes.span) { check(response, bytes) }
        guard let question = try? Question(reading: bytes.span) else { return }
        var answer = Answer(code: .failed)
        switch house.names.resolve(question, in: house.catalog) {
        case .answer(let known, _), .follow(let known, _), .forwardOr(let known): answer = known
        case .forward, .read: break
        }
        let message = answer.encoded(to: question, limit: question.datagram)
        precondition(message.count <= question.datagram)
        guard let response = Response(reading: message.span) else {
            preconditionFailure("an answer of ours cannot be read")
        }
        precondition(question.isAnswered(by: response))
    }

    private static func check(_ response: Response, _ bytes: [UInt8]) {
        precondition(response.times.allSatisfy { $0 > 12 && $0 + 4 <= bytes.count })
        let question = Question(DomainName("web.service.martlet")!, .a, id: response.id)
        switch UpstreamReply(bytes.span, to: question) {
        case .answer(let answer), .failure(let answer?):
            let message = answer.aged(by: 1).encoded(to: question, limit: 512)
            precondition(message.count <= 512 && message[..<2] == bytes[..<2])
        case .unrelated, .incomplete, .rejectsEDNS, .failure(nil): break
        }
    }
}
