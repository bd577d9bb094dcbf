package import Wire

extension KeyValue {
    /// The revision of the key's last change. A new state of a project's domains or tags does not count.
    package var lastChange: Int64 {
        guard case .project(_, let record?)? = ClusterRecord(key: key, value: value),
            record.changedRevision != 0
        else { return modRevision }
        return min(record.changedRevision, modRevision)
    }
}
