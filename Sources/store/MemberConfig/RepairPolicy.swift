/// Whether a damaged log may be repaired.
package enum RepairPolicy: String {
    case auto, never
    /// Like `auto`, but the only member of a cluster discards what it cannot read.
    case truncate
}
