extension WAL {
    /// Durable records that cannot be read: where, why, and what is lost.
    package struct Damage: Equatable, Sendable {
        package enum Reason: Equatable, Sendable {
            /// A group does not verify although newer ones follow.
            case badGroup
            /// A group verifies, but what it holds makes no sense.
            case badRecord
            /// A segment that was in use has no readable header.
            case badHeader
            case segmentMissing
            case segmentTwice
            /// The file is shorter than the segment.
            case fileShort
            /// Groups that were known to be durable are not there.
            case groupsMissing
        }

        package var segment: UInt64
        package var offset: Int
        package var reason: Reason
        /// The groups that are lost for certain; all after them cannot be trusted either.
        package var groups: ClosedRange<UInt64>
        /// The last index before the damage; entries above it are in doubt.
        package var lastIndex: UInt64
    }
}

extension WAL.Damage: CustomStringConvertible {
    /// One line for people.
    package var description: String {
        let lost =
            groups.count == 1
            ? "group \(groups.lowerBound) is lost"
            : "groups \(groups.lowerBound) to \(groups.upperBound) are lost"
        return "WAL segment \(segment) is corrupt at byte \(offset): \(reason.words); \(lost), "
            + "entries after index \(lastIndex) may be lost"
    }
}

extension WAL.Damage.Reason {
    var coverageMark: CoverageMark {
        switch self {
        case .badGroup, .badRecord: .groupDamaged
        case .badHeader: .headerDamaged
        case .segmentMissing, .segmentTwice, .fileShort: .filesDamaged
        case .groupsMissing: .groupsMissing
        }
    }

    fileprivate var words: String {
        switch self {
        case .badGroup: "checksum mismatch in a record group that is followed by newer data"
        case .badRecord: "a record group contains malformed records"
        case .badHeader: "invalid segment header"
        case .segmentMissing: "the file is missing"
        case .segmentTwice: "the segment has two files"
        case .fileShort: "the file is truncated"
        case .groupsMissing: "record groups that were synced to disk are missing"
        }
    }
}
