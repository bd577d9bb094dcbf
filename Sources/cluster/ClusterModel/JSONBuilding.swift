package import Base

extension JSON {
    package init(_ members: KeyValuePairs<String, JSON>) {
        self = .object(members.map { Member($0.key, $0.value) })
    }

    package static func count(_ number: some BinaryInteger) -> JSON {
        .integer(Int64(clamping: number))
    }

    package static func strings(_ texts: some Sequence<String>) -> JSON {
        .array(texts.map(JSON.string))
    }
}
