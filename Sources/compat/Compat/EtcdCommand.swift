internal import Base

/// One command of etcdctl's API version 2.
package struct EtcdCommand: Equatable, Sendable {
    package let verb: String
    package let options: Options
    /// The key and what follows it.
    package let operands: [String]

    /// etcdctl's exit code for any error of the server or the connection.
    package static let serverError: Int32 = 4

    package static let usage = """
        usage: etcdctl [--endpoints URLS] [-u USER:PASSWORD] [-o simple|extended|json] COMMAND

          get KEY                  set KEY [VALUE]       mk KEY [VALUE]       update KEY [VALUE]
          ls [DIR]                 setdir DIR            mkdir DIR            updatedir DIR
          rm KEY                   rmdir DIR             watch KEY            exec-watch KEY -- COMMAND
          cluster-health           member list

        Options: --ttl, --swap-with-value, --swap-with-index, --in-order, --recursive, --dir,
        --with-value, --with-index, --sort, -p, --forever, --after-index, --quorum.
        For v3 keys, members, users and roles, use 'martlet store'.
        """

    private static let syntax = Options.Syntax(
        switches: """
            debug no-sync h:help v:version r:recursive dir sort p q:quorum consistent f:forever \
            in-order
            """,
        valued: """
            C:endpoints peers:endpoints endpoint:endpoints o:output u:username timeout total-timeout \
            cert-file key-file ca-file ttl swap-with-value swap-with-index with-value with-index \
            after-index
            """)

    package init(_ words: [String]) throws(Failure) {
        options = try Options(words, EtcdCommand.syntax, interspersed: true)
        let plain = options.has("version") ? "version" : options.has("help") ? "help" : nil
        verb = plain ?? options.operands.first ?? "help"
        operands = Array(options.operands.dropFirst())
    }

    package var takesValue: Bool { ["set", "mk", "update"].contains(verb) }

    /// The HTTP method, and the path with its query. `index` overrides `--after-index`.
    package func request(after index: Int64? = nil) throws(Failure) -> (
        method: String, path: String
    ) {
        let (method, fixed) = try parameters()
        guard let key = operands.first ?? (verb == "ls" ? "/" : nil) else {
            throw Failure("key required")
        }
        var query = fixed
        let passed = [
            ("ttl", "ttl"), ("swap-with-value", "prevValue"), ("swap-with-index", "prevIndex"),
            ("with-value", "prevValue"), ("with-index", "prevIndex"), ("recursive", "recursive"),
            ("dir", "dir"), ("sort", "sorted"), ("quorum", "quorum"),
        ]
        for (option, name) in passed {
            guard let value = options[option], !value.isEmpty else { continue }
            let isUnset = value == "0" && name != "prevValue"
            if !isUnset { query.append("\(name)=\(EtcdCommand.escape(value))") }
        }
        if let after = index ?? options["after-index"].flatMap({ Int64($0) }), after > 0,
            after < .max
        {
            query.append("waitIndex=\(after + 1)")
        }
        let path = key.split(separator: "/").map { EtcdCommand.escape(String($0)) }
        return (method, "/v2/keys/\(path.joined(separator: "/"))?\(query.joined(separator: "&"))")
    }

    private func parameters() throws(Failure) -> (method: String, query: [String]) {
        switch verb {
        case "get", "ls": ("GET", [])
        case "watch", "exec-watch": ("GET", ["wait=true"])
        case "set": ("PUT", [])
        case "mk": options.has("in-order") ? ("POST", []) : ("PUT", ["prevExist=false"])
        case "update": ("PUT", ["prevExist=true"])
        case "mkdir": ("PUT", ["dir=true", "prevExist=false"])
        case "setdir": ("PUT", ["dir=true"])
        case "updatedir": ("PUT", ["dir=true", "prevExist=true"])
        case "rm": ("DELETE", [])
        case "rmdir": ("DELETE", ["dir=true"])
        default:
            throw Failure(
                "'\(verb)' is not one of the v2 commands. See 'etcdctl --help' and 'martlet store --help'",
                exitCode: 3)
        }
    }

    package static func escape(_ text: String) -> String { escape(Array(text.utf8)) }

    package static func escape(_ bytes: [UInt8]) -> String {
        let encoded = bytes.flatMap { byte -> [UInt8] in
            let letter = Character(Unicode.Scalar(byte))
            let isPlain =
                letter.isASCII && (letter.isLetter || letter.isNumber || "-_.".contains(letter))
            return isPlain ? [byte] : [0x25, Hex.digit(byte >> 4), Hex.digit(byte & 15)]
        }
        return String(decoding: encoded, as: UTF8.self)
    }
}
