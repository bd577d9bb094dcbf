package import Base

/// The `config.json` of the OCI runtime specification, as podman writes it.
package struct RuntimeConfig {
    private let json: JSON

    package init(_ json: JSON) { self.json = json }

    package var root: String? { json["root"]?["path"]?.text }

    /// The working directory, unless it is in a mount. Docker creates it, and podman does not.
    package var directoryToCreate: String? {
        guard let directory = json["process"]?["cwd"]?.text else { return nil }
        let parts = directory.split(separator: "/")
        let mounts = (json["mounts"]?.items ?? []).compactMap { $0["destination"]?.text }
        let isMounted = mounts.contains { parts.starts(with: $0.split(separator: "/")) }
        return parts.isEmpty || isMounted ? nil : directory
    }

    /// As Docker would write it, in the places for which podman has no option.
    package var adjusted: JSON {
        // `--unsetenv` would also remove the image's own value.
        var result = json.changing(["process", "env"]) {
            $0.filter { $0.text != "container=podman" }
        }
        // With these sets, a user other than root would have the capabilities of `cap_add`.
        for set in ["ambient", "inheritable"] {
            result = result.changing(["process", "capabilities", set]) { _ in [] }
        }
        // podman lists the primary group only if the user is named.
        if let group = json["process"]?["user"]?["gid"] {
            result = result.changing(["process", "user", "additionalGids"]) {
                $0.contains(group) ? $0 : [group] + $0
            }
        }
        guard json["root"]?["readonly"]?.isTrue == true else { return result }
        // `--read-only-tmpfs=false` would also make /dev and /dev/shm read-only.
        return result.changing(["mounts"]) { $0.filter { !RuntimeConfig.isAddedTmpfs($0) } }
    }

    /// With the source of each mount replaced by what `resolve` returns for it, if that is not nil.
    package func resolvingSources(_ resolve: (String) -> String?) -> JSON {
        json.changing(["mounts"]) { mounts in
            mounts.map { mount in
                guard var members = mount.members,
                    let index = members.firstIndex(where: { $0.name == "source" }),
                    let source = members[index].value.text, source.hasPrefix("/"),
                    let path = resolve(source)
                else { return mount }
                members[index].value = .string(path)
                return .object(members)
            }
        }
    }

    /// Those of the Compose file do not copy the image's files.
    private static func isAddedTmpfs(_ mount: JSON) -> Bool {
        ["/run", "/tmp", "/var/tmp"].contains(mount["destination"]?.text)
            && mount["options"]?.items?.contains(.string("tmpcopyup")) == true
    }
}

extension JSON {
    /// Replaces the array at this path, if there is one.
    fileprivate func changing(_ path: ArraySlice<String>, _ change: ([JSON]) -> [JSON]) -> JSON {
        guard let name = path.first else { return items.map { .array(change($0)) } ?? self }
        guard var members, let index = members.firstIndex(where: { $0.name == name }) else {
            return self
        }
        members[index].value = members[index].value.changing(path.dropFirst(), change)
        return .object(members)
    }
}
