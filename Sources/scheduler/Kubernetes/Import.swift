internal import Base
internal import Containers
internal import UnitFiles
internal import YAML

/// Converts files of manifests together: a Service, ConfigMap or Secret applies to the workloads of all.
struct Import {
    private struct Placed<Value> {
        var value: Value
        var file: Int
        var line: Int
    }

    private(set) var results: [Manifests.Imported]
    private var workloads: [Placed<Workload>] = []
    private var services: [Placed<Service>] = []
    private var configurations: [Placed<Configuration>] = []
    private var unitNames: Set<UnitName> = []

    init(_ files: [[UInt8]]) {
        results = files.map { _ in Manifests.Imported() }
        for (file, bytes) in files.enumerated() {
            do throws(UnitFault) {
                for document in try Import.documents(bytes) { read(document, file) }
            } catch {
                results[file].faults.append(error)
            }
        }
        let byName = Dictionary(
            configurations.map {
                (ReferenceResolver.key($0.value.secretName, in: $0.value.namespace), $0.value)
            }
        ) { $1 }
        for workload in workloads { convert(workload, byName) }
        for service in services { check(service) }
        for configuration in configurations { store(configuration) }
        for file in results.indices { finish(&results[file]) }
    }

    private static func documents(_ bytes: [UInt8]) throws(UnitFault) -> [YAML] {
        let documents: [YAML]
        do {
            documents = try YAML.documents(try TextFile.decode(bytes)).flatMap { document in
                let isList = document["kind"].flatMap { String($0) }?.hasSuffix("List") == true
                return (isList ? document["items"]?.items : nil) ?? [document]
            }
        } catch let fault as YAML.Fault {
            throw UnitFault(fault.message, line: fault.line)
        } catch {
            throw UnitFault("\(error)")
        }
        guard !documents.isEmpty else { throw UnitFault("the file contains no manifests") }
        guard documents.count <= Limits.manifests else {
            throw UnitFault("the file contains more than \(Limits.manifests) manifests")
        }
        return documents
    }

    private mutating func read(_ document: YAML, _ file: Int) {
        let (kind, line) = (document["kind"].flatMap { String($0) } ?? "", document.line)
        if let unit = HostPod.unit(of: document) { return add(unit, file, line) }
        if let reason = IgnoredFields.kinds[kind] {
            return results[file].remarks.append(
                UnitFault("the \(kind) is ignored: \(reason)", line: line))
        }
        switch kind {
        case "ConfigMap", "Secret":
            do throws(UnitFault) {
                let value = try Configuration(document, isSecret: kind == "Secret")
                configurations.append(Placed(value: value, file: file, line: line))
            } catch {
                results[file].faults.append(error)
            }
        case "Service":
            guard let service: Placed<Service> = decode(document, file) else { return }
            guard !services.contains(where: { $0.value.name == service.value.name }) else {
                return results[file].faults.append(
                    UnitFault("duplicate Service '\(service.value.name)'", line: line))
            }
            services.append(service)
        default:
            if let workload: Placed<Workload> = decode(document, file) {
                workloads.append(workload)
            }
        }
    }

    private mutating func decode<Value: ManifestPart>(_ document: YAML, _ file: Int) -> Placed<
        Value
    >? {
        let (value, coder): (Value, MappingCoder) = MappingCoder.read(document)
        results[file].remarks += coder.warnings
        results[file].faults += coder.faults
        return coder.faults.isEmpty ? Placed(value: value, file: file, line: document.line) : nil
    }

    private mutating func convert(
        _ placed: Placed<Workload>, _ configurations: [String: Configuration]
    ) {
        let (file, line) = (placed.file, placed.line)
        var resolver = ReferenceResolver(placed.value, configurations)
        var workload = resolver.resolved()
        results[file].remarks += resolver.warnings.map { UnitFault($0, line: line) }
        results[file].faults += resolver.errors.map { UnitFault($0, line: line) }
        guard resolver.errors.isEmpty else { return }
        let selecting = services.map(\.value).filter { $0.selects(placed.value) }
        workload.template.pod.services = selecting.sorted { $0.name < $1.name }
        for (name, text) in workload.files() {
            do throws(UnitFault) {
                add(Manifests.Unit(try UnitName(name), text), file, line)
            } catch {
                results[file].faults.append(UnitFault(error.message, line: line))
            }
        }
    }

    private mutating func add(_ unit: Manifests.Unit, _ file: Int, _ line: Int) {
        var found: [UnitFault] = []
        _ = UnitSpec(UnitFile(unit.text), of: unit.name, &found)
        results[file].faults += found.map {
            UnitFault("cannot create unit '\(unit.name)': \($0.message)", line: line)
        }
        if !unitNames.insert(unit.name).inserted {
            results[file].faults.append(UnitFault("duplicate unit '\(unit.name)'", line: line))
        }
        results[file].units.append(unit)
    }

    private mutating func check(_ placed: Placed<Service>) {
        let service = placed.value
        let pods = workloads.map(\.value).filter(service.selects).map(\.template.pod)
        let isServed = { (port: Service.Port) in pods.contains { $0.target(of: port) != nil } }
        let problem: String? =
            if pods.isEmpty {
                "selects no workload of this import; import it together with its workload"
            } else if service.spec.ports.isEmpty {
                "has no ports, so its name does not resolve"
            } else if !service.spec.ports.allSatisfy(isServed) {
                "has a 'targetPort' that no Pod names"
            } else {
                nil
            }
        guard let problem else { return }
        results[placed.file].remarks.append(
            UnitFault("the Service '\(service.meta.name ?? "")' \(problem)", line: placed.line))
    }

    /// To Kubernetes a missing namespace is `default`; here they are two.
    private mutating func store(_ placed: Placed<Configuration>) {
        let own = placed.value.namespace
        let used = workloads.map(\.value.meta.namespace).filter {
            $0 ?? "default" == own ?? "default"
        }
        for prefix in Set((used.isEmpty ? [own] : used).map { $0.map { $0 + ":" } ?? "" }).sorted()
        {
            results[placed.file].secrets.append(
                Manifests.Secret(
                    name: prefix + placed.value.secretName, value: placed.value.data.bytes))
        }
    }
}

private func finish(_ result: inout Manifests.Imported) {
    if !result.faults.isEmpty { (result.units, result.secrets) = ([], []) }
    result.faults = Array(result.faults.prefix(Limits.faults))
}
