internal import UnitFiles
internal import YAML

/// A unit that Kubernetes has no word for, as a Pod with all rights that hands it to its node's own systemd.
///
/// The unit's text is an annotation, and the Pod takes it from there; so it comes back as it was.
enum HostPod {
    private static let annotation = "martlet/unit"
    private static let nameAnnotation = "martlet/unit-name"
    private static let image = "docker.io/library/busybox:stable"

    /// Where its Pod ends, the unit does; and the other way round.
    private static let script = """
        host() { nsenter -t 1 -m -u -i -n -p -- "$@"; }
        file=/run/systemd/system/$UNIT_FILE
        printf '%s' "$UNIT_TEXT" | host /bin/sh -c 'cat >"$0"' "$file" || exit 1
        trap 'host systemctl stop "$UNIT"; exit 0' TERM INT
        host systemctl daemon-reload && host systemctl start "$UNIT" || exit 1
        while host systemctl is-active --quiet "$UNIT"; do sleep 5 & wait $!; done
        exit 1

        """

    static func manifest(_ unit: Manifests.Unit) -> YAML {
        var faults: [UnitFault] = []
        let unitSpec = UnitSpec(UnitFile(unit.text), of: unit.name, &faults)
        let name = resourceName(unit.name)
        let labels = YAML.map([YAML.Entry("martlet/unit-of", .text(name))])
        var spec: [YAML.Entry] = []
        if !unitSpec.isGlobal {
            spec.append(
                YAML.Entry("replicas", (unitSpec.count ?? (unit.name.isTemplate ? 0 : 1)).yaml))
            spec.append(YAML.Entry("strategy", .map([YAML.Entry("type", .text("Recreate"))])))
        }
        spec.append(YAML.Entry("selector", .map([YAML.Entry("matchLabels", labels)])))
        let notes = YAML.map([
            YAML.Entry(nameAnnotation, .text(unit.name.description)),
            YAML.Entry(annotation, .text(unit.text)),
        ])
        spec.append(
            YAML.Entry(
                "template",
                .map([
                    YAML.Entry(
                        "metadata",
                        .map([YAML.Entry("labels", labels), YAML.Entry("annotations", notes)])),
                    YAML.Entry("spec", pod(unit.name, unitSpec)),
                ])))
        return .map([
            YAML.Entry("apiVersion", .text("apps/v1")),
            YAML.Entry("kind", .text(unitSpec.isGlobal ? "DaemonSet" : "Deployment")),
            YAML.Entry("metadata", .map([YAML.Entry("name", .text(name))])),
            YAML.Entry("spec", .map(spec)),
        ])
    }

    /// A unit's name in the letters that Kubernetes has.
    private static func resourceName(_ unit: UnitName) -> String {
        let letters = unit.description.lowercased().utf8.map { byte in
            (0x61...0x7A).contains(byte) || (0x30...0x39).contains(byte) ? byte : UInt8(ascii: "-")
        }
        return "unit-" + String(decoding: letters, as: UTF8.self)
    }

    private static func pod(_ unit: UnitName, _ unitSpec: UnitSpec) -> YAML {
        // One of several is called as its Pod.
        let own = unit.isTemplate ? "\(unit.prefix)@$(POD).\(unit.kind)" : unit.description
        let variables = [
            field("POD", "metadata.name"),
            field("UNIT_TEXT", "metadata.annotations['\(annotation)']"),
            text("UNIT_FILE", unit.description), text("UNIT", own),
        ]
        var container = [
            YAML.Entry("name", .text("unit")), YAML.Entry("image", .text(image)),
            YAML.Entry("command", .list(["/bin/sh", "-c", script].map { .text($0) })),
            YAML.Entry("env", .list(variables)),
            YAML.Entry("securityContext", .map([YAML.Entry("privileged", .word("true"))])),
        ]
        var requests = Resources()
        if unitSpec.cpu > 0 { requests.requests.cpu = Cores(unitSpec.cpu) }
        if unitSpec.memory > 0 {
            requests.requests.memory = ByteCount(word: String(unitSpec.memory))
        }
        if requests != Resources() {
            container.append(YAML.Entry("resources", MappingCoder.write(requests)))
        }
        var spec = [
            YAML.Entry("hostPID", .word("true")),
            YAML.Entry("containers", .list([.map(container)])),
        ]
        let labels = unitSpec.metadata.filter { $0.comparison == .equal && $0.values.count == 1 }
        if !labels.isEmpty {
            spec.append(
                YAML.Entry(
                    "nodeSelector", .map(labels.map { YAML.Entry($0.label, .text($0.values[0])) })))
        }
        return .map(spec)
    }

    private static func field(_ name: String, _ path: String) -> YAML {
        let source = YAML.map([YAML.Entry("fieldRef", .map([YAML.Entry("fieldPath", .text(path))]))]
        )
        return .map([YAML.Entry("name", .text(name)), YAML.Entry("valueFrom", source)])
    }

    private static func text(_ name: String, _ value: String) -> YAML {
        .map([YAML.Entry("name", .text(name)), YAML.Entry("value", .text(value))])
    }

    /// The unit that a manifest was made of; nil when it is one like others.
    static func unit(of manifest: YAML) -> Manifests.Unit? {
        let notes = manifest["spec"]?["template"]?["metadata"]?["annotations"]
        guard let text = notes?[annotation].flatMap({ String($0) }),
            let name = notes?[nameAnnotation].flatMap({ String($0) }).flatMap({ try? UnitName($0) })
        else { return nil }
        return Manifests.Unit(name, text)
    }
}
