package import Base
package import Wire

/// A request as it came over HTTP.
package struct KeysRequest: Equatable, Sendable {
    package var method: String
    /// Path and query, as they were sent.
    package var target: String { didSet { parts = KeysRequest.split(target) } }
    package var contentType: String?
    package var body: [UInt8]

    /// Path and query as bytes.
    private(set) var parts: Parts

    struct Parts: Equatable {
        var path: ArraySlice<UInt8>
        var query: ArraySlice<UInt8>
    }

    private static func split(_ target: String) -> Parts {
        let all = Array(target.utf8)
        let mark = all.firstIndex(of: UInt8(ascii: "?")) ?? all.endIndex
        return Parts(path: all[..<mark], query: all[mark...].dropFirst())
    }

    package init(method: String, target: String, contentType: String?, body: [UInt8]) {
        self.method = method
        self.target = target
        parts = KeysRequest.split(target)
        self.contentType = contentType
        self.body = body
    }
}

/// What a request to `/v2/keys` wants.
package enum KeysPlan: Equatable, Sendable {
    /// The answer is known already.
    case answer(KeysAnswer)
    /// Ask the tree, and tell what it says; of an event without its nodes, if they are not wanted.
    case ask(TreeRequest, hidesNodes: Bool)
    /// Tell of one event, or of one after the other.
    case watch(TreeWatchRequest, streams: Bool)

    package static let prefix = "/v2/keys"

    /// - Parameter wallClock: since 1970, for dates that are shown to people.
    package init(_ request: KeysRequest, cluster: UInt64, wallClock: Instant) {
        do throws(Fault) {
            self = try KeysPlan.plan(request, wallClock)
        } catch {
            self = .answer(error.answer(cluster))
        }
    }

    /// Something is wrong with the form alone; etcd's number, and what.
    struct Fault: Error {
        var code: UInt32
        var cause: String

        func answer(_ cluster: UInt64) -> KeysAnswer {
            KeysAnswer(
                TreeFailure(
                    code: code, message: Fault.messages[code] ?? "", cause: Array(cause.utf8)),
                cluster: cluster)
        }

        private static let messages: [UInt32: String] = [
            201: "PrevValue is Required in POST form",
            202: "The given TTL in POST form is not a number",
            203: "The given index in POST form is not a number",
            209: "Invalid field", 210: "Invalid POST form", 211: "Value provided on refresh",
            212: "A TTL must be provided on refresh",
        ]
    }

    private static func plan(
        _ request: KeysRequest, _ wallClock: Instant
    ) throws(Fault) -> KeysPlan {
        let (raw, query) = (request.parts.path, request.parts.query)
        let form = try Form(request, query)
        let path = try path(raw)
        let fields = try Fields(form, method: request.method, wallClock)
        guard !fields.waits else {
            let watch = TreeWatchRequest(
                path: path, recursive: fields.isRecursive, waitIndex: fields.waitIndex,
                once: !fields.streams)
            return .watch(watch, streams: fields.streams)
        }
        var ask = TreeRequest(path: path)
        fields.fill(&ask, request.method)
        return .ask(ask, hidesNodes: fields.hidesNodes && Fields.mayHide(ask.action))
    }

    /// What follows the prefix, in the one spelling that the tree knows.
    private static func path(_ raw: ArraySlice<UInt8>) throws(Fault) -> [UInt8] {
        guard let plain = try? Escape.decode(raw, plusIsBlank: false),
            plain.starts(with: prefix.utf8)
        else { throw Fault(code: 210, cause: "incorrect key prefix") }
        let slash = UInt8(ascii: "/")
        var path: [UInt8] = []
        path.reserveCapacity(plain.count)
        for byte in plain.dropFirst(prefix.utf8.count) where byte != slash || path.last != slash {
            if path.isEmpty, byte != slash { path.append(slash) }
            path.append(byte)
        }
        if path.count > 1, path.last == slash { path.removeLast() }
        return path.isEmpty ? [slash] : path
    }
}

extension Form {
    /// The body counts when it says that it is a form, and the method has one.
    init(_ request: KeysRequest, _ query: ArraySlice<UInt8>) throws(KeysPlan.Fault) {
        self.init()
        if ["POST", "PUT", "PATCH"].contains(request.method), try Form.isForm(request.contentType) {
            read(request.body[...])
        }
        read(query)
        if let fault { throw KeysPlan.Fault(code: 210, cause: fault) }
    }

    private static func isForm(_ contentType: String?) throws(KeysPlan.Fault) -> Bool {
        let form = "application/x-www-form-urlencoded"
        guard let contentType, !contentType.isEmpty else { return false }
        if contentType == form { return true }
        do throws(MediaType.Fault) {
            return try MediaType(contentType).name == form
        } catch {
            throw KeysPlan.Fault(code: 210, cause: "mime: \(error.message)")
        }
    }
}

/// The fields that the keys API knows, in the order in which etcd looks at them: of several mistakes
/// the first is told.
private struct Fields {
    var isRecursive = false
    var waits = false
    var isDirectory = false
    var isQuorum = false
    var streams = false
    var hidesNodes = false
    var refreshes = false
    var waitIndex: UInt64 = 0
    var previousIndex: UInt64 = 0
    var previousValue: [UInt8] = []
    /// Whether the node must be there, or must not.
    var previousExists: Bool?
    var value: [UInt8] = []
    var seconds: UInt64?
    var expiration: Int64 = 0

    init(_ form: Form, method: String, _ wallClock: Instant) throws(KeysPlan.Fault) {
        previousIndex = try Fields.number(form, .prevIndex, 203) ?? 0
        waitIndex = try Fields.number(form, .waitIndex, 203) ?? 0
        isRecursive = try Fields.flag(form, .recursive)
        _ = try Fields.flag(form, .sorted)
        waits = try Fields.flag(form, .wait)
        isDirectory = try Fields.flag(form, .dir)
        isQuorum = try Fields.flag(form, .quorum)
        streams = try Fields.flag(form, .stream)
        if waits, method != "GET" {
            throw KeysPlan.Fault(code: 209, cause: "\"wait\" can only be used with GET requests")
        }
        if let value = form[.prevValue] {
            guard !value.isEmpty else {
                throw KeysPlan.Fault(code: 201, cause: "\"prevValue\" cannot be empty")
            }
            previousValue = value
        }
        hidesNodes = try Fields.flag(form, .noValueOnSuccess)
        if form[.ttl]?.isEmpty == false { seconds = try Fields.number(form, .ttl, 202) }
        if form[.prevExist] != nil {
            previousExists = try Fields.flag(form, .prevExist, quoted: false)
        }
        refreshes = try Fields.flag(form, .refresh, quoted: false)
        value = form[.value] ?? []
        if refreshes {
            guard value.isEmpty else {
                throw KeysPlan.Fault(code: 211, cause: "A value was provided on a refresh")
            }
            guard seconds != nil else { throw KeysPlan.Fault(code: 212, cause: "No TTL value set") }
        }
        if let seconds {
            let span = seconds.multipliedReportingOverflow(by: 1_000_000_000)
            expiration = Int64(
                clamping: span.overflow ? .max : wallClock.nanoseconds &+ span.partialValue)
        }
    }

    private static func number(
        _ form: Form, _ name: Form.Name, _ code: UInt32
    ) throws(KeysPlan.Fault) -> UInt64? {
        guard let text = form[name] else { return nil }
        guard text.allSatisfy({ (0x30...0x39).contains($0) }),
            let number = UInt64(String(decoding: text, as: UTF8.self))
        else { throw KeysPlan.Fault(code: code, cause: "invalid value for \"\(name.rawValue)\"") }
        return number
    }

    /// As Go's ParseBool; an absent one is false, an empty one a mistake.
    private static func flag(
        _ form: Form, _ name: Form.Name, quoted: Bool = true
    ) throws(KeysPlan.Fault) -> Bool {
        guard let text = form[name] else { return false }
        switch String(decoding: text, as: UTF8.self) {
        case "1", "t", "T", "true", "TRUE", "True": return true
        case "0", "f", "F", "false", "FALSE", "False": return false
        default:
            let name = quoted ? "\"\(name.rawValue)\"" : name.rawValue
            throw KeysPlan.Fault(code: 209, cause: "invalid value for \(name)")
        }
    }

    func fill(_ ask: inout TreeRequest, _ method: String) {
        ask.recursive = isRecursive
        switch method {
        case "PUT", "POST":
            ask.action = method == "POST" ? .createInOrder : change
            ask.value = value
            ask.directory = isDirectory
            ask.refresh = refreshes
            ask.expires = seconds != nil
            ask.ttl = seconds ?? 0
            ask.expiration = expiration
        case "DELETE":
            ask.action = isConditional ? .compareAndDelete : .delete
            ask.directory = isDirectory
        default:
            ask.action = .get
            ask.serializable = !isQuorum
        }
        guard ask.action == .compareAndSwap || ask.action == .compareAndDelete else { return }
        ask.previousIndex = previousIndex
        ask.previousValue = previousValue
    }

    /// Of what is asked for or goes, the nodes are always told.
    static func mayHide(_ action: TreeAction) -> Bool {
        switch action {
        case .set, .update, .create, .createInOrder, .compareAndSwap: true
        case .get, .delete, .compareAndDelete, .expire, .unrecognized: false
        }
    }

    private var isConditional: Bool { previousIndex > 0 || !previousValue.isEmpty }

    private var change: TreeAction {
        switch previousExists {
        case false?: .create
        case true? where !isConditional: .update
        case nil where !isConditional: .set
        case true?, nil: .compareAndSwap
        }
    }
}
