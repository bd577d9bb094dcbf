internal import Base
package import ClusterModel
package import Records
internal import Volumes
package import Wire

/// What `martlet volume prune` does: it deletes the copies that were set aside, and accepts the losses.
/// Both may have outlived their units.
package struct VolumePruning {
    package let copies: [VolumeCopy]
    package let writes: [GuardedWrite]
    private let losses: [VolumeLoss]

    /// With `machine`, it covers only the copies there, and the losses whose data they have.
    package init(_ address: VolumeAddress, on machine: String?, in view: ClusterView)
        throws(RequestError)
    {
        try address.checkCertain(in: view)
        copies = view.volumeTransfers.copies.filter {
            [.diverged, .previous].contains($0.role) && machine ?? $0.machine == $0.machine
                && address.volume(in: $0.contents) != nil
        }
        losses = view.openLosses(of: address, endingWith: copies, orAll: machine == nil)
        writes = view.discarding(copies) + view.accepting(losses)
    }

    /// Such as "delete the copy of …; accept that …", with these two verbs.
    package func summary(_ delete: String, _ accept: String) -> String {
        let list = copies.map {
            "the copy of \($0.contents.names) on '\($0.machine)' from \(UTC.text(seconds: $0.time / 1_000_000_000))"
        }
        let deletion = list.isEmpty ? [] : ["\(delete) \(list.joined(separator: ", "))"]
        let accepted = losses.map {
            "\(accept) that '\($0.contents.name)' has lost \($0.missingData)"
        }
        return (deletion + accepted).joined(separator: "; ")
    }
}

extension ClusterView {
    func openLosses(of address: VolumeAddress, endingWith copies: [VolumeCopy], orAll: Bool)
        -> [VolumeLoss]
    {
        volumeTransfers.losses.filter { loss in
            !loss.accepted
                && (orAll && address.volume(in: loss.contents) != nil
                    || copies.contains { $0.id == loss.copy })
        }
    }

    func discarding(_ copies: [VolumeCopy]) -> [GuardedWrite] {
        copies.map {
            var copy = $0
            copy.role = .discarded
            return write(copy)
        }
    }
}
