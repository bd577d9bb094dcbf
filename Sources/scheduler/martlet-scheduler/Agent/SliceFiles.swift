import Daemon
import Glibc
import UnitFiles
import Usage
import Wire

/// Writes the files of `UnitSlices`. A unit that runs already enters its slice when it next starts.
struct SliceFiles {
    let units: String

    /// A unit that is not confined may name a slice of its own.
    func install(_ unit: UnitName, _ file: UnitFile, _ confinement: Confinement?) throws {
        guard unit.kind == "service" else { return }
        let memory = UInt64(sysconf(Int32(_SC_PHYS_PAGES))) * UInt64(sysconf(Int32(_SC_PAGESIZE)))
        try write(UnitSlices.all, UnitSlices.file(memory: memory))
        if let namespace = unit.namespace {
            try write(UnitSlices.name(of: namespace), confinement.map(UnitSlices.file))
        }
        guard confinement != nil || file.value("Service", "Slice") == nil else {
            return try remove(unit.description)
        }
        try SmallFile.makeFolder("\(units)/\(unit).d")
        try write(dropIn(unit.description), "[Service]\nSlice=\(UnitSlices.name(for: unit))\n")
    }

    func remove(_ unit: String) throws(SmallFile.Fault) { try write(dropIn(unit), nil) }

    /// Nil unless the namespace is confined.
    func limits(of namespace: Substring) -> Confinement? {
        UnitInstaller.text(at: "\(units)/\(UnitSlices.name(of: namespace))").map(UnitSlices.limits)
    }

    private func dropIn(_ unit: String) -> String { "\(unit).d/martlet-slice.conf" }

    private func write(_ name: String, _ text: String?) throws(SmallFile.Fault) {
        let path = "\(units)/\(name)"
        guard UnitInstaller.text(at: path) != text else { return }
        guard let text else { return try SmallFile.remove(path) }
        try SmallFile.replace(path, Array(text.utf8))
    }
}
