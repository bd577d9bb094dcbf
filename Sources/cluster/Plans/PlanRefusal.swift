package import ClusterModel
package import UnitFiles
internal import Wire

/// Why a request changes nothing, in words for the operator.
package enum PlanRefusal: Error, Equatable {
    /// The request is wrong as it is written.
    case usage(String)
    /// The state of the cluster does not allow it.
    case failed(String)

    package var message: String {
        switch self {
        case .usage(let text), .failed(let text): text
        }
    }

    /// For changing an instance that the count of its stored `template` has created; nil for others.
    package static func managed(_ name: UnitName, by template: StoredUnitSpec?) -> PlanRefusal? {
        guard let owner = name.template, template?.spec.covers(name) == true else { return nil }
        return .failed(
            "'\(name)' is managed by its template. Use 'martlet unit scale \(owner) COUNT', "
                + "or run this command for '\(owner)'")
    }

    /// For a unit that has no record, and that no template manages.
    package static func notStored(_ name: UnitName, _ view: ClusterView) -> PlanRefusal {
        if let machine = view.placedUnits(of: name).flatMap(view.currentLocations).first?.machine {
            return .failed(
                "'\(name)' runs on '\(machine)' but has no unit file in the cluster. Submit it "
                    + "again, or stop it with 'martlet unit destroy \(name)'")
        }
        return .failed("unit '\(name)' not found. Try 'martlet unit list-files'")
    }
}
