internal import Base
package import CloudConfig

/// The requests to one platform's metadata service.
package struct MetadataService {
    package struct Request: Equatable, Sendable {
        package var url: String
        package var method: String?
        /// Each is `Name: value`.
        package var headers: [String]
        package var body: String?
        /// The statuses that mean "there is no such value".
        var absent: [Int]

        package enum Verdict: Sendable { case present, absent, transient, failed }

        package func verdict(on status: Int) -> Verdict {
            switch status {
            case 200..<300: .present
            case _ where absent.contains(status): .absent
            // Azure answers 410 while its service is being updated.
            case 410, 429, 500...: .transient
            default: .failed
            }
        }
    }

    /// Replaces the platform's addresses.
    private let override: String?
    var address = "169.254.169.254"
    var headers: [String] = []
    private let send: (Request) throws(Diagnostic) -> [UInt8]?

    /// `send` returns the body of the response, or nil for an absent value.
    package init(baseURL: String?, send: @escaping (Request) throws(Diagnostic) -> [UInt8]?) {
        override = baseURL.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
        self.send = send
    }

    private var baseURL: String { override ?? "http://\(address)" }

    /// Nil for 404, and for the statuses in `absent`.
    func request(_ path: String, method: String? = nil, body: String? = nil, absent: [Int] = [])
        throws(Diagnostic) -> [UInt8]?
    {
        try send(
            Request(
                url: baseURL + path, method: method, headers: headers, body: body,
                absent: absent + [404]))
    }

    /// Nil when the value is absent or empty.
    func text(_ path: String) throws(Diagnostic) -> String? {
        try request(path).flatMap { $0.isBlank ? nil : $0.trimmedText }
    }

    /// A document that every machine of the platform has.
    package func document(_ path: String) throws(Diagnostic) -> [UInt8] {
        guard let bytes = try request(path) else {
            throw Diagnostic(
                .error, "cannot fetch '\(URLText.redacted(baseURL + path))': HTTP status 404")
        }
        return bytes
    }
}

extension SourceData {
    init(_ platform: Platform, text: [UInt8]?) {
        self.init(name: "platform \(platform.rawValue)", text: text)
    }

    /// Nil if it is malformed.
    mutating func json(_ bytes: [UInt8], _ part: String) -> Field? {
        reading(part) { () throws(Diagnostic) in try Field.json(bytes).mapping() }
    }

    /// Undoes an encoding such as `base64` or `gzip+base64`. `what` names the value in an error.
    static func decode(_ bytes: [UInt8]?, _ encoding: String?, _ what: String) throws(Diagnostic)
        -> [UInt8]?
    {
        guard var bytes else { return nil }
        let encoding = encoding ?? ""
        guard let steps = Encodings.steps(of: encoding) else {
            throw Diagnostic(
                .error,
                "\(what) has the unknown encoding \(quoted(encoding)); use base64 or gzip+base64")
        }
        do throws(Encodings.Failure) {
            for step in steps {
                bytes = try Encodings.decode(bytes, step, limit: CloudConfig::Limits.text)
            }
            return bytes
        } catch {
            throw Diagnostic(
                .error, "\(what) is " + (error == .tooLarge ? "too large" : "not valid \(encoding)")
            )
        }
    }
}
