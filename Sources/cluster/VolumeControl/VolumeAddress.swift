package import ClusterModel
internal import Records
internal import UnitFiles
internal import Volumes
package import Wire

/// A volume's name as an operator writes it, such as "shop:data".
package struct VolumeAddress: CustomStringConvertible {
    package let name: String
    /// Empty for the default namespace.
    package let namespace: String

    /// `namespace` applies unless `text` has its own.
    package init(_ text: String, namespace: String?) {
        let halves = text.split(separator: ":", maxSplits: 1).map(String.init)
        (self.namespace, name) =
            halves.count == 2 ? (halves[0], halves[1]) : (namespace ?? "", text)
    }

    package var description: String { UnitVolume(.podman, name).fullName(in: namespace) }

    package func matches(_ record: VolumeRecord) -> Bool {
        record.namespace == namespace && record.name == name
    }

    func volume(in data: VolumeSet) -> VolumeName? {
        data.namespace == namespace ? data.volumes.first { $0.name == name } : nil
    }

    /// The volume that may have been meant: that of another namespace, or with its project's prefix.
    func twin(in view: ClusterView) -> String? {
        let record = view.volumes?.first {
            !$0.abandoned && !matches($0) && [name, "\($0.namespace)_\(name)"].contains($0.name)
        }
        return record.flatMap { $0.volume?.fullName(in: $0.namespace) }
    }

    /// No copy is singled out for deletion until it is known which is the newest.
    func checkCertain(in view: ClusterView) throws(RequestError) {
        guard
            let record = view.volumes?.first(where: {
                matches($0) && !$0.abandoned && !$0.doubt.isEmpty
            })
        else { return }
        throw .failed(
            "cannot delete a copy of '\(self)': the store was restored, and \(record.doubt). Try 'martlet health'"
        )
    }

    /// Whether an import makes this volume. A name that may be a slip for another does not count.
    package func isNew(in view: ClusterView) -> Bool {
        twin(in: view) == nil && view.volumes?.contains { matches($0) && !$0.abandoned } != true
    }

    /// The machine that has this podman volume. One without a namespace may have joined any since.
    package func home(in view: ClusterView) -> String? {
        let volume = UnitVolume(.podman, name)
        let record = view.volumes?.first {
            !$0.abandoned && $0.volume == volume
                && (namespace.isEmpty || matches($0) || $0.isUnclaimed)
        }
        return record?.machine ?? view.machines(withUnrecorded: volume).first
    }
}
