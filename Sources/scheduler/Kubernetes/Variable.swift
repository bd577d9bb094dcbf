internal import YAML

/// An entry of a container's `env`.
struct Variable: ManifestPart {
    struct Field: ManifestPart {
        var path: String?
        mutating func fill(_ coder: inout MappingCoder) { coder.one("fieldPath", &path) }
    }

    struct KeyReference: ManifestPart {
        var name = ""
        var key = ""
        var isOptional: Bool?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("name", &name)
            coder.requiredField("key", &key)
            coder.flag("optional", &isOptional)
        }
    }

    struct ResourceField: ManifestPart {
        var container: String?
        var resource = ""
        var divisor: YAML?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("containerName", &container)
            coder.requiredField("resource", &resource)
            coder.one("divisor", &divisor)
        }
    }

    struct Source: ManifestPart {
        var field: Field?
        var secretKey: KeyReference?
        var configMapKey: KeyReference?
        var resource: ResourceField?

        var keyReference: KeyReference? { secretKey ?? configMapKey }

        mutating func fill(_ coder: inout MappingCoder) {
            coder.optional("fieldRef", &field)
            coder.optional("secretKeyRef", &secretKey)
            coder.optional("configMapKeyRef", &configMapKey)
            coder.optional("resourceFieldRef", &resource)
            let count = [
                field?.path != nil, secretKey != nil, configMapKey != nil, resource != nil,
            ]
            .count { $0 }
            if coder.isReading, count != 1 {
                coder.reject("'valueFrom' needs exactly one source", coder.line("fieldRef"))
            }
        }
    }

    var name = ""
    /// As the manifest has it, with `$(NAME)` and `$$`.
    var value: String?
    var source: Source?

    /// The values of `fieldPath` that only the machine knows.
    static let runtimeFields = [
        "metadata.name", "metadata.namespace", "spec.nodeName", "metadata.uid", "status.hostIP",
        "status.podIP", "status.podIPs",
    ]

    var isPodAddress: Bool { source?.field?.path?.hasPrefix("status.podIP") == true }

    mutating func fill(_ coder: inout MappingCoder) {
        coder.requiredField("name", &name)
        coder.one("value", &value)
        coder.optional("valueFrom", &source)
    }

    mutating func setLiteral(_ text: String) {
        source = nil
        value = Variable.hasReference(text) ? text.fields("$").joined(separator: "$$") : text
    }

    static func hasReference(_ text: String) -> Bool {
        zip(text.utf8, text.utf8.dropFirst()).contains { $0 == 0x24 && ($1 == 0x24 || $1 == 0x28) }
    }

    /// systemd passes on only such variables.
    static func isShellName(_ name: String) -> Bool {
        name.first?.isNumber == false
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }
}

/// An entry of a container's `envFrom`.
struct VariableSource: ManifestPart {
    struct Reference: ManifestPart {
        var name = ""
        var isOptional: Bool?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("name", &name)
            coder.flag("optional", &isOptional)
        }
    }
    var secret: Reference?
    var configMap: Reference?
    var prefix: String?

    /// The secret of the cluster.
    var secretName: String {
        Configuration.secretName((secret ?? configMap)?.name ?? "", isSecret: secret != nil)
    }

    mutating func fill(_ coder: inout MappingCoder) {
        coder.optional("secretRef", &secret)
        coder.optional("configMapRef", &configMap)
        coder.one("prefix", &prefix)
    }
}

extension YAML: Scalar {
    static let kind = "a value"
    init?(_ yaml: YAML) { self = yaml }
    var yaml: YAML { self }
}
