internal import UnitFiles

/// `image`, and what the service takes from the image's own config.
extension ServiceConverter {
    var imageConfig: ImageConfig? { context.inputs.images[service.name]?.config }

    func convertImage() throws {
        let (resolved, origin) = (context.inputs.images[service.name], node["image"] ?? node)
        guard let wanted = project.images.first(where: { $0.service == service.name }),
            wanted.builder != nil || node["image"] != nil
        else { throw fail("it needs 'image' or 'build'", at: node.place) }
        let image = resolved?.reference ?? wanted.name
        guard image.isWord(with: "._-/:@[]"), !image.hasSuffix(":"), !image.hasPrefix("-") else {
            throw fail(
                "invalid image '\(image)': expected [REGISTRY/]NAME[:TAG]; is a variable not set?",
                at: origin.place)
        }
        // Quadlet would take these endings for the names of its own files.
        let needsTag = [".image", ".build"].contains(where: image.hasSuffix)
        add("Container", "Image", needsTag ? ComposeImage.tagged(image) : image, origin)
        for (key, value) in resolved?.settings ?? [] { add(ServiceImage.section, key, value, node) }
        if let place = service.options.autoUpdate { try checkAutoUpdate(of: wanted, at: place) }
        guard wanted.builder == nil else { return }
        ignore(["platform"], of: node, "each machine pulls the image for its own architecture")
        if wanted.policy == .never, !image.contains("@") {
            add("Container", "Pull", "never", origin)
        }
    }

    private func checkAutoUpdate(of image: ComposeImage, at place: Place) throws {
        let obstacles = [
            (image.builder != nil, "its image is built"),
            (image.name.contains("@"), "its image names a digest"),
            (image.policy == .never, "its 'pull_policy' is 'never'"),
        ]
        if let reason = obstacles.first(where: \.0)?.1 {
            throw fail("'auto_update' needs a tag to follow, and \(reason)", at: place)
        }
        let manual = project.active.filter { $0.options.autoUpdate == nil }.map(\.name)
        for other in project.images
        where manual.contains(other.service)
            && ComposeImage.tagged(other.name) == ComposeImage.tagged(image.name)
        {
            context.messages.warn(
                "service '\(other.service)' keeps its image when '\(service.name)' gets a new one of "
                    + "the same tag; give it 'auto_update' too", at: place)
        }
    }

    /// The service's `healthcheck`. As in Docker, what it leaves out is that of the image's check.
    var healthCheck: Node {
        var check = node["healthcheck"] ?? node.child("healthcheck", .null)
        guard let own = imageConfig?.healthCheck, !service.isJob,
            check.isNull || check.mapping != nil
        else { return check }
        if check["test"].map({ $0.list?.isEmpty == true }) ?? true {
            let words = own.test.map { check.child("test", .text($0)) }
            check.set("test", check.child("test", .list(words)))
        }
        for (key, name) in [
            ("interval", "Interval"), ("timeout", "Timeout"), ("start_period", "StartPeriod"),
            ("retries", "Retries"),
        ] {
            guard check[key] == nil, let number = own.numbers[name] else { continue }
            check.set(key, check.child(key, .text(key == "retries" ? "\(number)" : "\(number)ns")))
        }
        return check
    }

    /// The port for the domains of a service that declares none.
    func exposedPort(for domain: MartletOptions.Domain) throws -> UInt16 {
        let ports = (imageConfig?.ports ?? []).filter { !isIngressTarget($0) }
        let port = ports.count == 1 ? ports[0] : 80
        guard ports.count <= 1 || ports.contains(port) else {
            throw fail(
                "its image exposes the ports \(ports.map { "\($0)" }.joined(separator: ", ")); set "
                    + "'port' in 'x-martlet' to the one that serves '\(domain.rule)'",
                at: domain.place)
        }
        let isKnown = context.inputs.images[service.name]?.name != nil
        let reason =
            ports.isEmpty
            ? isKnown ? "" : ", unless its image exposes another" : ", which its image exposes"
        note(
            "its domains lead to its port \(port)\(reason); to choose, set 'port' in 'x-martlet'",
            node["x-martlet"] ?? node)
        return port
    }
}
