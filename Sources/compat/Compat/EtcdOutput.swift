package import Base

/// What etcdctl prints.
extension EtcdCommand {
    /// The error in a response, in etcdctl's form.
    package static func failure(status: Int, _ body: JSON?) -> Failure {
        guard let code = body?["errorCode"]?.integer else {
            let message = body?["message"]?.text ?? "unexpected HTTP status \(status)"
            return Failure(message, exitCode: serverError)
        }
        let (message, cause) = (body?["message"]?.text ?? "", body?["cause"]?.text ?? "")
        let index = body?["index"]?.integer ?? 0
        return Failure("\(code): \(message) (\(cause)) [\(index)]", exitCode: serverError)
    }

    /// The lines for a successful response. `index` is the store's, for the extended format.
    package func lines(_ response: JSON, index: () -> Int64) throws(Failure) -> [String] {
        let node = response["node"] ?? .null
        let (key, isDirectory) = (node["key"]?.text ?? "/", node["dir"]?.isTrue == true)
        let format = options["output"] ?? "simple"
        if verb == "ls", format == "simple" { return isDirectory ? listing(node) : [key] }
        if verb == "get", isDirectory { throw Failure("\(key): is a directory") }
        if isDirectory, verb != "ls", format == "simple" || verb != "setdir" { return [] }
        let previous = response["prevNode"]?["value"]?.text
        let isDeletion = response["action"]?.text == "delete"
        let value = node["value"]?.text ?? ""
        switch format {
        case "simple":
            let action = "[\(response["action"]?.text ?? "")] \(key)"
            return (verb == "watch" && options.has("recursive") ? [action] : [])
                + [isDeletion ? "PrevNode.Value: \(previous ?? "")" : value]
        case "extended":
            return [
                "Key: \(key)", "Created-Index: \(node["createdIndex"]?.integer ?? 0)",
                "Modified-Index: \(node["modifiedIndex"]?.integer ?? 0)",
            ] + (previous.map { ["PrevNode.Value: \($0)"] } ?? [])
                + ["TTL: \(node["ttl"]?.integer ?? 0)", "Index: \(index())"]
                + (isDeletion ? [] : ["", value])
        case "json":
            let members: [JSON.Member] = [
                .init("action", response["action"] ?? .null), .init("node", json(node)),
                .init("prevNode", response["prevNode"].map(json) ?? .null),
            ]
            // Go escapes these for HTML.
            let escapes = [("&", "\\u0026"), ("<", "\\u003c"), (">", "\\u003e")]
            return [escapes.reduce(JSON.object(members).line) { $0.replacing($1.0, with: $1.1) }]
        default: throw Failure("Unsupported output format: \(format)")
        }
    }

    private func listing(_ directory: JSON) -> [String] {
        (directory["nodes"]?.items ?? []).flatMap { node in
            let slash = options.has("p") && node["dir"]?.isTrue == true ? "/" : ""
            return [(node["key"]?.text ?? "") + slash] + listing(node)
        }
    }

    /// etcdctl prints some fields even when the server has left them out.
    private func json(_ node: JSON) -> JSON {
        let fields: [(String, JSON?)] = [
            ("key", node["key"] ?? .string("")), ("dir", node["dir"]),
            ("value", node["value"] ?? .string("")),
            ("nodes", node["nodes"]?.items.map { .array($0.map(json)) } ?? .null),
            ("createdIndex", node["createdIndex"] ?? .integer(0)),
            ("modifiedIndex", node["modifiedIndex"] ?? .integer(0)),
            ("expiration", node["expiration"]), ("ttl", node["ttl"]),
        ]
        return .object(fields.compactMap { name, value in value.map { .init(name, $0) } })
    }
}
