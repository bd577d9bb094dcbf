internal import Base
internal import Containers
internal import UnitFiles
internal import YAML

/// A ConfigMap or a Secret. Both are kept as a secret of the cluster.
struct Configuration {
    let isSecret: Bool
    let name: String
    let namespace: String?
    private(set) var data = KeyedSecret()

    init(_ document: YAML, isSecret: Bool) throws(UnitFault) {
        self.isSecret = isSecret
        name = document["metadata"]?["name"].flatMap { String($0) } ?? ""
        namespace = document["metadata"]?["namespace"].flatMap { String($0) }
        guard Name.isSound(name), namespace.map({ Name.isSound($0) && !$0.contains(".") }) != false,
            secretName.utf8.count <= UnitFiles.Limits.word
        else {
            throw UnitFault(
                "invalid 'metadata': use lower-case letters, digits and '-', and a name of at most "
                    + "\(UnitFiles.Limits.word - (isSecret ? 0 : 10)) of them", line: document.line)
        }
        let fields =
            isSecret ? ["data": true, "stringData": false] : ["binaryData": true, "data": false]
        for (field, isEncoded) in fields.sorted(by: { $0.key < $1.key }) {
            for entry in document[field]?.entries ?? [] { try add(entry, to: field, isEncoded) }
        }
    }

    /// No message has the value.
    private mutating func add(_ entry: YAML.Entry, to field: String, _ isEncoded: Bool)
        throws(UnitFault)
    {
        guard KeyedSecret.isKey(entry.key), case .scalar(let scalar, _) = entry.value.content else {
            throw UnitFault(
                "'\(field)' must map keys of letters, digits and '-_.' to strings", line: entry.line
            )
        }
        let text = entry.value.isNothing ? "" : scalar
        guard
            let value = isEncoded
                ? Base64.decode(text.filter { !$0.isWhitespace }) : Array(text.utf8)
        else { throw UnitFault("'\(field).\(entry.key)' is not base64", line: entry.line) }
        data.set(entry.key, value)
    }

    var secretName: String { Configuration.secretName(name, isSecret: isSecret) }

    static func secretName(_ name: String, isSecret: Bool) -> String {
        (isSecret ? "" : "configmap-") + name.replacing(".", with: "-")
    }
}

/// Resolves a workload's references against the ConfigMaps and Secrets that are imported with it.
///
/// Variables from a ConfigMap become values in the unit, so that a change is rolled out. All other
/// references are resolved when the unit starts.
struct ReferenceResolver {
    private let configurations: [String: Configuration]
    private let workload: Workload
    private(set) var warnings: [String] = []
    private(set) var errors: [String] = []
    private var reported: Set<String> = []

    /// The key of `configurations`.
    static func key(_ secretName: String, in namespace: String?) -> String {
        "\(namespace ?? "default"):\(secretName)"
    }

    init(_ workload: Workload, _ configurations: [String: Configuration]) {
        self.workload = workload
        self.configurations = configurations
    }

    mutating func resolved() -> Workload {
        var result = workload
        var pod = result.template.pod
        for index in pod.volumes.indices {
            guard let files = pod.volumes[index].files,
                lookUp(files.name, isSecret: pod.volumes[index].secret != nil, files.isOptional)
                    == nil,
                files.isOptional == true
            else { continue }
            (pod.volumes[index].secret, pod.volumes[index].configMap) = (nil, nil)
            pod.volumes[index].scratch = Volume.Scratch()
        }
        pod.updateContainers { container in
            var variables: [Variable] = []
            container.sources = container.sources.filter { !expand($0, into: &variables) }
            let own = container
            container.environment = variables + own.environment.compactMap { resolve($0, of: own) }
        }
        result.template.pod = pod
        return result
    }

    private mutating func lookUp(_ name: String, isSecret: Bool, _ isOptional: Bool?)
        -> KeyedSecret?
    {
        let secret = Configuration.secretName(name, isSecret: isSecret)
        if let found = configurations[ReferenceResolver.key(secret, in: workload.meta.namespace)] {
            return found.data
        }
        guard reported.insert(secret).inserted else { return nil }
        let subject = "the \(isSecret ? "Secret" : "ConfigMap") '\(name)' is not in this import"
        warnings.append(
            isOptional == true
                ? "\(subject), and is left out because it is optional"
                : "\(subject); the unit starts only if it is imported too, or the secret '\(secret)' exists"
        )
        return nil
    }

    /// Whether nothing is left of the source.
    private mutating func expand(_ source: VariableSource, into variables: inout [Variable]) -> Bool
    {
        guard let reference = source.secret ?? source.configMap else { return false }
        let isSecret = source.secret != nil
        guard let data = lookUp(reference.name, isSecret: isSecret, reference.isOptional) else {
            if source.prefix != nil, reference.isOptional != true {
                errors.append("'prefix' needs '\(reference.name)' in the same import")
            }
            return reference.isOptional == true
        }
        for key in data.keys {
            var variable = Variable()
            variable.name = (source.prefix ?? "") + key
            guard !isSecret || Variable.isShellName(variable.name) else {
                warnings.append(
                    "the key '\(key)' of '\(reference.name)' is not a valid variable name")
                continue
            }
            if isSecret {
                variable.source = Variable.Source()
                variable.source?.secretKey = Variable.KeyReference(name: reference.name, key: key)
            } else {
                variable.setLiteral(String(decoding: data[key]!, as: UTF8.self))
            }
            variables.append(variable)
        }
        return true
    }

    private mutating func resolve(_ variable: Variable, of container: Container) -> Variable? {
        var variable = variable
        if variable.isPodAddress, workload.template.pod.hasHostNetwork == true {
            variable.source?.field?.path = "status.hostIP"
        } else if let path = variable.source?.field?.path, !Variable.runtimeFields.contains(path) {
            variable.setLiteral(field(path))
        } else if let resource = variable.source?.resource {
            variable.setLiteral(amount(resource, of: container))
        } else if let reference = variable.source?.keyReference {
            let isSecret = variable.source?.secretKey != nil
            let data = lookUp(reference.name, isSecret: isSecret, reference.isOptional)
            guard let value = data?[reference.key] else {
                if reference.isOptional == true { return nil }
                if data != nil {
                    errors.append("'\(reference.name)' has no key '\(reference.key)'")
                }
                return variable
            }
            if !isSecret { variable.setLiteral(String(decoding: value, as: UTF8.self)) }
        }
        return variable
    }

    private mutating func field(_ path: String) -> String {
        let meta = workload.podMeta
        for (prefix, pairs) in [
            ("metadata.labels['", meta.labels), ("metadata.annotations['", meta.annotations),
        ]
        where path.hasPrefix(prefix) {
            return pairs.first { path == "\(prefix)\($0.name)']" }?.value ?? ""
        }
        if path == "spec.serviceAccountName" { return "default" }
        errors.append("the 'fieldPath' '\(path)' is not supported")
        return ""
    }

    private mutating func amount(_ field: Variable.ResourceField, of own: Container) -> String {
        let all = workload.template.pod.containers
        let resources = (all.first { $0.name == field.container } ?? own).resources
        let isLimit = field.resource.hasPrefix("limits.")
        let (amounts, divisor) = (
            isLimit ? resources.limits : resources.requests, field.divisor ?? .text("1")
        )
        var parts: (amount: Int?, unit: Int?) = (nil, nil)
        if field.resource.hasSuffix(".cpu") {
            parts = (
                (amounts.cpu ?? resources.limits.cpu)?.thousandths, Cores(divisor)?.thousandths
            )
        } else if field.resource.hasSuffix(".memory") {
            parts = ((amounts.memory ?? resources.limits.memory)?.bytes, ByteCount(divisor)?.bytes)
        }
        guard let amount = parts.amount ?? (isLimit ? nil : 0), let unit = parts.unit else {
            errors.append("'resourceFieldRef' needs '\(field.resource)' to be set in 'resources'")
            return ""
        }
        return String((amount + max(1, unit) - 1) / max(1, unit))
    }
}
