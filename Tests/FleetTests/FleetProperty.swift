import Base
import ClusterModel
import UnitFiles
import Wire

@testable import Fleet

/// What holds for any bytes, as a unit's file and as a request to fleet's API.
enum FleetProperty {
    static func check(_ bytes: [UInt8]) {
        checkFile(String(decoding: bytes, as: UTF8.self))
        let lines = bytes.split(separator: 0x0A, maxSplits: 1, omittingEmptySubsequences: false)
        let request = FleetRequest(
            method: ["GET", "PUT", "PATCH", "DELETE"][Int(bytes.first ?? 0) % 4],
            target: String(decoding: lines.first?.dropFirst() ?? [], as: UTF8.self),
            contentType: "application/json", body: Array(lines.count > 1 ? lines[1] : []))
        guard case .write(let changes, _) = FleetPlan(request, view) else { return }
        for change in changes where change.key.starts(with: SystemKeys.units) {
            let name = String(decoding: change.key.dropFirst(SystemKeys.units.count), as: UTF8.self)
            precondition(!name.contains("/"), "a unit's name leads out of its folder")
            guard let value = change.value,
                let desired = try? DesiredUnitRecord(decoding: value.span),
                desired.text != text
            else { continue }
            checkFile(desired.text)
            precondition(UnitFile(desired.text).faults.isEmpty, "a unit is taken that is no file")
        }
    }

    /// A file that is sound says the same after it went through fleet's form.
    private static func checkFile(_ text: String) {
        var faults: [UnitFault] = []
        let file = UnitFile(text)
        _ = UnitSpec(file, of: name, &faults)
        precondition(faults.count <= UnitFiles.Limits.faults, "too many faults are told")
        if let mounts = try? FileMount.all(in: file), !mounts.isEmpty {
            let again = try? FileMount.all(in: UnitFile(mounts.map(\.unitText).joined()))
            precondition(again == mounts, "attached files change when they are written again")
            let names = mounts.flatMap(\.files).flatMap { $0.path.utf8.split(separator: 0x2F) }
            precondition(
                !names.contains { $0.elementsEqual("..".utf8) }, "a file leads out of its mount")
        }
        guard file.faults.isEmpty,
            let once = try? FleetUnitOptions.text(FleetUnitOptions.json(of: text))
        else { return }
        precondition(UnitFile(once).faults.isEmpty, "what was written cannot be read")
        precondition(
            UnitFile(once).settings.count == file.settings.count, "a setting was lost or made")
        precondition(
            (try? FleetUnitOptions.text(FleetUnitOptions.json(of: once))) == once,
            "it says something else")
    }

    private static let name = try! UnitName("shop:web@1.service")
    private static let text = "[Service]\nExecStart=/bin/true\n"

    private static let view = {
        var view = ClusterView()
        let desired = DesiredUnitRecord(text: text, target: .launched)
        view.apply(SystemKeys.units + Array("web.service".utf8), desired.encoded)
        let record = MachineRecord(id: "1", address: "10.0.0.1")
        view.apply(SystemKeys.machines + Array("m1".utf8), record.encoded)
        return view
    }()
}
