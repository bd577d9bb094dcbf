package import ArgumentParser
internal import Base
internal import Client
internal import UnitFiles
internal import Wire

package struct SecretNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "secret", "What units are given to know, and nobody else is shown.",
            [SecretPutVerb.self, SecretListVerb.self, SecretRemoveVerb.self])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

extension Session {
    /// Of a name that a unit can ask for; before a colon stands whose units those are.
    fileprivate func key(ofSecret name: String) throws(Complaint) -> [UInt8] {
        let words = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        for word in words {
            var faults: [UnitFault] = []
            let wish = UnitFile("[X-Martlet]\nSecret=\(word)")
            guard let unit = try? UnitName("any"),
                Demand(wish, of: unit, &faults).secrets == [String(word)]
            else {
                throw .misused(
                    "'\(name)' is no name of a secret: letters, digits and '-' are possible, and before a "
                        + "colon the namespace of its units")
            }
        }
        return SystemKeys.secrets + Array(name.utf8)
    }
}

package struct SecretPutVerb: Verb {
    package static let examples = [
        Example("From a file", "martlet secret put db-password password.txt"),
        Example("From another program", "pwgen -s 32 1 | martlet secret put db-password"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "put", "Keep a secret for units.",
            more: """
                A unit with 'Secret=NAME' in [X-Martlet] finds it in the file $CREDENTIALS_DIRECTORY/NAME, \
                byte for byte. One that runs already does so after its next start. Units of a namespace have \
                secrets of their own: 'shop:db-password' is for 'shop:web.service'.
                """)
    }
    @Argument(help: "Its name, as in 'db-password' or 'shop:db-password'.") package var name: String
    @Argument(help: "The file that holds it. Default: standard input.") package var file: String?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let key = try session.key(ofSecret: name)
        let value: [UInt8]
        if let file {
            value = try Descriptor.readAll(path: file)
        } else {
            value = try Descriptor.readAll(from: 0, name: "standard input")
        }
        guard (1...Limits.secret).contains(value.count) else {
            throw .failed(
                "cannot keep '\(name)': a secret has 1 to \(Limits.secret) bytes, and this has "
                    + "\(value.count)")
        }
        let _: PutResponse = try session.ask("keep '\(name)'") {
            $0.put(PutRequest(key: key, value: value), session.patience, then: $1)
        }
        session.print(.string(name), or: "'\(name)' is kept")
    }
}

package struct SecretListVerb: Verb {
    package static let examples = [Example("Their names", "martlet secret list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List the names of all secrets.", aliases: ["ls"])
    }
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let prefix = SystemKeys.secrets
        let request = RangeRequest(
            key: prefix, rangeEnd: SystemKeys.end(of: prefix), keysOnly: true)
        let answer: RangeResponse = try session.ask("list secrets") {
            $0.range(request, session.patience, then: $1)
        }
        let names = answer.kvs.map {
            String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self)
        }
        session.print(
            .array(names.map { .string($0) }),
            or: names.isEmpty ? "there are no secrets" : names.joined(separator: "\n"))
    }
}

package struct SecretRemoveVerb: Verb {
    package static let examples = [
        Example("Units that run keep theirs", "martlet secret remove db-password --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry("remove", "Forget a secret.", aliases: ["rm"])
    }
    @Argument(help: "Its name.") package var name: String
    @Flag(help: "Do not ask.") package var yes = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let key = try session.key(ofSecret: name)
        try session.confirm(yes, "forget '\(name)'")
        let answer: DeleteRangeResponse = try session.ask("forget '\(name)'") {
            $0.delete(DeleteRangeRequest(key: key), session.patience, then: $1)
        }
        guard answer.deleted > 0 else {
            throw .failed("there is no secret '\(name)'. Try 'martlet secret list'")
        }
        session.print(.string(name), or: "'\(name)' is forgotten")
    }
}
