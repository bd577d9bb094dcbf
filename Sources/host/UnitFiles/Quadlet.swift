internal import Base
internal import Containers

/// A unit file with a `[Container]` section; see podman-systemd.unit(5). In the cluster and in systemd,
/// `web.container` is `web.service`.
package struct Quadlet {
    /// A `PublishPort=` of one port, which need not name that of the machine.
    private struct Mapping {
        var hasAddress: Bool
        /// Nil lets podman choose.
        var host: UInt16?
        var container: UInt16?
    }

    /// A port of `[X-Service]`, and how other machines reach it.
    package struct ServicePort: Equatable, Sendable {
        package var section: String
        package var container: UInt16
        /// Nil: the agent allocates one.
        package var host: UInt16?
        var isPublished: Bool
        var isUDP: Bool
    }

    package static let suffix = ".container"
    private let file: UnitFile
    private let name: UnitName

    /// Nil for any other unit.
    package init?(_ file: UnitFile, of name: UnitName) {
        guard name.kind == "service", file.settings.contains(where: { $0.section == "Container" }),
            file.value("Service", "ExecStart") == nil
        else { return nil }
        self.file = file
        self.name = name
    }

    /// `web.service` for `web.container`; any other text is unchanged.
    package static func serviceName(_ text: String) -> String {
        text.hasSuffix(suffix) ? text.dropLast(suffix.count) + ".service" : text
    }

    private func values(_ key: String) -> [String] {
        file.settings.filter { $0.section == "Container" && $0.key == key }.map(\.value)
    }

    var hasOwnNetwork: Bool {
        file.value("Container", "Pod") == nil
            && !values("Network").contains {
                ["host", "none"].contains($0) || $0.hasPrefix("container:")
            }
    }

    /// With any `Network=`, the file decides the container's addresses itself.
    var takesFixedAddress: Bool {
        let arguments = values("PodmanArgs").joined()
        return hasOwnNetwork && values("Network").isEmpty && values("IP").isEmpty
            && !["--net", "--ip=", "--ip ", "--pod"].contains { arguments.contains($0) }
            && file.settings.contains(where: \.isServiceOption)
    }

    /// Values of `PublishPort=` for the ports of `Public=` that the file does not publish.
    private var publicPublications: [String] {
        let options = file.settings.filter { $0.section == "X-Martlet" && $0.key == "Public" }
        guard !options.isEmpty, hasOwnNetwork else { return [] }
        var published = values("PublishPort").compactMap { Publication(name.expand($0))?.host }
        return options.flatMap { UnitSpec.splitList(name.expand($0.value)) }.prefix(Limits.list)
            .compactMap { word in
                guard let ports = try? PortRange(word), !published.contains(where: ports.overlaps)
                else { return nil }
                published.append(ports)
                return "\(ports.span):\(ports)"
            }
    }

    private var publications: [Mapping] {
        (values("PublishPort") + publicPublications).map { value in
            let text = name.expand(value).prefix { $0 != "/" }
            let parts = text.split(separator: ":", omittingEmptySubsequences: false)
            return Mapping(
                hasAddress: parts.count > 2, host: parts.dropLast().last.flatMap { UInt16($0) },
                container: parts.last.flatMap { UInt16($0) })
        }
    }

    /// The ports of `[X-Service]` that are the container's, not already the host's.
    package var servicePorts: [ServicePort] {
        guard hasOwnNetwork else { return [] }
        let publications = publications
        return file.settings.filter { $0.isServiceOption && $0.key == "Port" }.prefix(Limits.list)
            .compactMap { setting in
                guard let port = UInt16(name.expand(setting.value)),
                    !publications.contains(where: { $0.host == port })
                else { return nil }
                let publication = publications.first { $0.container == port }
                // The ingress finds any port, and needs 80 and 443 itself.
                let hasDomain = ["Domain", "IngressPort"].contains {
                    file.value(setting.section, $0)?.isEmpty == false
                }
                return ServicePort(
                    section: setting.section, container: port,
                    host: publication == nil && !hasDomain ? port : publication?.host,
                    isPublished: publication?.host != nil,
                    isUDP: file.value(setting.section, "Protocol")?.lowercased() == "udp")
            }
    }

    /// The container's port for each `[X-Service]` section, also where `Port=` names the published one.
    var containerPorts: [String: UInt16] {
        guard hasOwnNetwork else { return [:] }
        var ports: [String: UInt16] = [:]
        let publications = publications
        for setting in file.settings.filter({ $0.isServiceOption && $0.key == "Port" }).prefix(
            Limits.list)
        {
            guard let port = UInt16(name.expand(setting.value)) else { continue }
            ports[setting.section] = publications.first { $0.host == port }?.container ?? port
        }
        return ports
    }

    /// The container's TCP ports to which the ingress connects.
    private var domainPorts: [UInt16] {
        let sections = file.settings.filter {
            $0.isIngressOption && file.value($0.section, "Protocol")?.lowercased() != "udp"
        }.map(\.section)
        let ports = containerPorts
        return sections.withoutRepeats.prefix(Limits.list).compactMap { section in
            ports[section] ?? file.value(section, "Port").flatMap { UInt16(name.expand($0)) }
        }
    }

    /// The host ports that only `[X-Service]` implies.
    var optionalPorts: [UInt16] {
        guard takesFixedAddress, file.value("X-Martlet", "Ports") == nil else { return [] }
        // Health= checks a port of the machine.
        let checked = file.value("X-Martlet", "Health").flatMap { try? HealthPolicy($0) }?.port
        return servicePorts.filter { !$0.isPublished && $0.host != checked }.compactMap(\.host)
    }

    /// The image, unless it is not to be pulled or is only known when the unit starts.
    private var pulledImage: String? {
        guard let image = file.value("Container", "Image"), !image.contains("$"),
            !image.hasSuffix(".image"), !image.hasSuffix(".build"),
            !name.expand(image).contains("%"), file.value("Container", "Pull") != "never"
        else { return nil }
        return image
    }

    /// `Image=` and `Ports=` of `[X-Martlet]`, where the file does not have them.
    var impliedOptions: [UnitFile.Setting] {
        let published = hasOwnNetwork ? publications.filter { !$0.hasAddress } : []
        let all = published.compactMap(\.host) + servicePorts.compactMap(\.host)
        let ports = Set(all).sorted().filter { $0 > 0 }.prefix(Limits.list)
        let options = [
            ("Image", pulledImage),
            ("Ports", ports.isEmpty ? nil : ports.map(String.init).joined(separator: " ")),
        ]
        return options.compactMap { key, value in
            guard let value, file.value("X-Martlet", key) == nil else { return nil }
            return UnitFile.Setting(section: "X-Martlet", key: key, value: value, line: 0)
        }
    }

    /// What podman's generator would refuse or ignore on every machine.
    package var fault: UnitFault? {
        file.value("Container", "Image") == nil && file.value("Container", "Rootfs") == nil
            ? UnitFault("[Container] has no Image=")
            : file.settings.compactMap(QuadletWords.fault).first ?? fileFault
    }

    private var fileFault: UnitFault? {
        do throws(UnitFault) {
            let spec = UnitSpec(file, of: name)
            if let fault = file.secretVariableFault(spec) { return fault }
            let secrets = spec.secretMounts.filter { $0.target != SecretVariable.credential }
            let paths = secrets.map { ($0.hasPath ? "" : SecretMount.directory + "/") + $0.target }
            let taken = paths + (secrets.isEmpty ? [] : [SecretMount.directory])
            return try FileMount.all(in: file).first { taken.contains($0.target) }.map {
                UnitFault("both File= and Secret= are mounted at '\($0.target)'")
            }
        } catch {
            return error
        }
    }

    /// The input of podman's generator. `hostPorts` has the allocated ports by section, and
    /// `sources` is the directory in which the agent keeps the submitted files. `scheduler` is the
    /// path of martlet-scheduler, if that keeps the writes to relative mounts.
    package func source(
        hostPorts: [String: UInt16], address: UnitAddress? = nil,
        sources: String = "%t/systemd/martlet/quadlets", scheduler: String? = nil,
        isConfined: Bool = false
    ) -> String {
        // For a port without a host port, podman would choose a second one beside the agent's.
        let allocated = servicePorts.filter { !$0.isPublished }.flatMap { port in
            (port.isUDP ? ["/udp"] : ["", "/tcp"]).map { "\(port.container)\($0)" }
        }
        var lines: [(section: String, line: String)] = FileImage.settings(of: file)
            .filter { $0.section != "Install" && !$0.isAttachment && !$0.isAttachmentMarker }
            .filter { $0.key != "PublishPort" || !allocated.contains(name.expand($0.value)) }
            .filter { $0.key != "PublishPort" || !values("Network").contains("host") }
            .filter { !$0.isSecretVariable }
            .compactMap(QuadletWords.protect)
            .map { ($0.section, "\($0.key)=\($0.value)") }
        func addDefault(_ section: String, _ key: String, _ value: String) {
            if file.value(section, key) == nil { lines.append((section, "\(key)=\(value)")) }
        }
        let spec = UnitSpec(file, of: name)
        let container = name.containerName
        addDefault("Container", "ContainerName", container)
        addDefault("Service", "TimeoutStartSec", "15min")
        if spec.image != nil { lines.append(("Container", "Image=${\(UnitSpec.imageVariable)}")) }
        if !values("HealthCmd").isEmpty { addDefault("Container", "HealthOnFailure", "kill") }
        if spec.isJob { addDefault("Service", "Type", "oneshot") }
        if spec.lifecycle.ending != .never {
            lines += spec.lifecycle.ending.serviceLines.map { ("Service", $0) }
        } else if !spec.isJob, file.value("Service", "Type") != "oneshot",
            file.value("Service", "Restart") == nil
        {
            // How a container ends on SIGTERM and SIGKILL.
            lines += [("Service", "Restart=always"), ("Service", "SuccessExitStatus=137 143")]
        }
        for port in servicePorts where !port.isPublished {
            let own = address != nil && optionalPorts.contains(port.container) ? nil : port.host
            guard let host = own ?? hostPorts[port.section] else { continue }
            // Several names can share a port.
            let line = "PublishPort=\(host):\(port.container)\(port.isUDP ? "/udp" : "")"
            if !lines.contains(where: { $0.line == line }) { lines.append(("Container", line)) }
        }
        lines += publicPublications.map { ("Container", "PublishPort=\($0)") }
        if let address { lines.append(("Container", "Network=\(address.network)")) }
        lines = drain(spec, container: container) + lines
        lines += additions(spec, container: container, sources: sources, scheduler: scheduler)
        lines = UserNamespace(file, of: name, isConfined: isConfined)?.applied(to: lines) ?? lines
        if isConfined, let project = name.namespace {
            let quota = "Annotation=\(ContainerPaths.quotaAnnotation)=\(project)"
            lines += [("Container", "NoNewPrivileges=true"), ("Container", quota)]
        }
        var (text, current) = ("", "")
        for (section, line) in Quadlet.avoidingDiscovery(lines) {
            if section != current { text += "[\(section)]\n" }
            current = section
            text += line + (line.hasSuffix("\\") ? " \n" : "\n")
        }
        return text
    }

    /// Discovery has these ports on the loopback, so podman cannot bind them on all addresses at once.
    /// They are published on each of the addresses that the machine has when the unit starts.
    private static func avoidingDiscovery(_ lines: [(section: String, line: String)])
        -> [(section: String, line: String)]
    {
        let isTaken = { (line: String) in
            [53, 2379, 4001].contains { line.hasPrefix("PublishPort=\($0):") }
        }
        let taken = lines.map(\.line).filter(isTaken).map { $0.dropFirst("PublishPort=".count) }
        guard !taken.isEmpty else { return lines }
        let file = "%t/martlet-containers/%N.ports"
        let words = taken.map { UnitWords.quote(String($0)) }.joined(separator: " ")
        return lines.filter { !isTaken($0.line) } + [
            ("Service", "ExecStartPre=\(ContainerPaths.helper) ports \(file) \(words)"),
            ("Service", "EnvironmentFile=-\(file)"), ("Container", "PodmanArgs=$MARTLET_PUBLISH"),
        ]
    }

    /// Lets the requests of the ingress finish, before any `ExecStop=` of the file. A unit that no other
    /// instance stands in for does not wait, because new requests would fail meanwhile.
    private func drain(_ spec: UnitSpec, container: String) -> [(section: String, line: String)] {
        let ports = domainPorts
        guard !ports.isEmpty, name.template != nil || spec.isGlobal, !spec.isExclusive else {
            return []
        }
        let words =
            [UnitWords.quote(file.value("Container", "ContainerName") ?? container)]
            + ports.map(String.init)
        return [
            ("Service", "ExecStop=-\(ContainerPaths.helper) drain \(words.joined(separator: " "))")
        ]
    }

    private func additions(_ spec: UnitSpec, container: String, sources: String, scheduler: String?)
        -> [(section: String, line: String)]
    {
        var additions = QuadletAdditions(container: container)
        additions.add(file.secretVariables)
        additions.add(spec.secretMounts)
        additions.add(filesOf: file, sources: sources, scheduler: scheduler)
        // A oneshot service is active only after its container has ended.
        if file.containerCheck != nil, !spec.isJob, file.value("Service", "Type") != "oneshot" {
            additions.addHealthReport(
                container: file.value("Container", "ContainerName") ?? container, ports: domainPorts
            )
        }
        return additions.lines
    }
}
