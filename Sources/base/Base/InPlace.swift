/// Keeps a large value where it is while it is only read.
///
/// A struct that the compiler could load is handed to every function that reads it as a copy of all its
/// bytes, even where it lies in another one. One that holds something of unknown type is handed on by
/// its address.
public struct InPlace: Equatable, Sendable {
    private let unknown: (any Sendable)? = nil

    public init() {}

    public static func == (left: InPlace, right: InPlace) -> Bool { true }
}
