internal import UnitFiles

/// Limits, which go to the unit's cgroup, and reservations, which go to the scheduler.
extension ServiceConverter {
    func convertResources() throws {
        let resources = node["deploy"]?["resources"]
        try resources?.allow(["limits", "reservations"])
        let (limits, reservations) = (resources?["limits"], resources?["reservations"])
        try limits?.allow(["cpus", "memory", "pids"])
        try reservations?.allow(["cpus", "memory", "devices", "generic_resources"])
        try convertCPU(limit: limits?["cpus"] ?? node["cpus"], reservation: reservations?["cpus"])
        try convertMemory(
            limit: limits?["memory"] ?? node["mem_limit"],
            reservation: reservations?["memory"] ?? node["mem_reservation"])
        if let pids = limits?["pids"] ?? node["pids_limit"] {
            add("Container", "PidsLimit", "\(try pids.integer(-1...4_194_304))", pids)
        }
        if let size = node["shm_size"] { add("Container", "ShmSize", "\(try size.bytes())", size) }
        if let score = node["oom_score_adj"] {
            pass("--oom-score-adj=\(try score.integer(-1_000...1_000))", score)
        }
        for (name, limit) in try node.entries("ulimits").sorted(by: { $0.key < $1.key }) {
            if limit.scalar == nil { try limit.allow(["soft", "hard"]) }
            let values = try ["soft", "hard"].map {
                "\(try (limit[$0] ?? limit).integer(-1...Int.max))"
            }
            set("Ulimit", or: "--ulimit", "\(name)=\(values.joined(separator: ":"))", limit)
        }
        try convertDevices(reservations)
        ignore(
            ["generic_resources"], of: reservations,
            "select machines by their labels in 'placement'")
    }

    private func millicores(_ node: Node) throws -> Int {
        guard let cores = Double(try node.text()), (0...1_024).contains(cores) else {
            throw node.invalid(expected: "a number of cores, such as 0.5")
        }
        return Int((cores * 1_000).rounded())
    }

    private func convertCPU(limit: Node?, reservation: Node?) throws {
        var quota = try limit.map(millicores) ?? 0
        if let time = node["cpu_quota"] {
            let period = try node["cpu_period"]?.integer(1...1_000_000) ?? 100_000
            quota = try time.integer(-1...Int(UInt32.max)) * 1_000 / period
        }
        if quota > 0 { add("Service", "CPUQuota", "\((quota + 9) / 10)%", limit ?? node) }
        if let shares = node["cpu_shares"], try shares.integer() > 0 {
            add(
                "Service", "CPUWeight",
                "\(min(max(try shares.integer() * 100 / 1_024, 1), 10_000))", shares)
        }
        if let set = node["cpuset"] {
            guard try set.text().unicodeScalars.allSatisfy({ $0.isDigit || $0.isOne(of: ",-") })
            else {
                throw set.invalid(expected: "a list of processors, such as '0-3,6'")
            }
            add("Service", "AllowedCPUs", try set.text(), set)
        }
        if let reservation {
            add("X-Martlet", "CPU", "\(try millicores(reservation))m", reservation)
        }
    }

    private func convertMemory(limit: Node?, reservation: Node?) throws {
        let size = { (bytes: Int) in bytes.isMultiple(of: 1 << 20) ? "\(bytes >> 20)M" : "\(bytes)"
        }
        let bytes = try limit?.bytes() ?? 0
        if let limit, bytes > 0 { add("Service", "MemoryMax", size(bytes), limit) }
        if let total = node["memswap_limit"], total.scalar != "-1", try total.bytes() > 0 {
            add("Service", "MemorySwapMax", size(max(try total.bytes() - bytes, 0)), total)
        }
        if let reservation {
            add("X-Martlet", "Memory", size(try reservation.bytes()), reservation)
        }
    }

    /// podman finds graphics cards by the Container Device Interface.
    private func convertDevices(_ reservations: Node?) throws {
        var requests = try reservations?.items("devices") ?? []
        if let gpus = node["gpus"] { requests += gpus.list ?? [gpus] }
        if requests.isEmpty, let runtime = node["runtime"], runtime.scalar == "nvidia" {
            requests = [runtime]
        }
        for request in requests {
            if request.scalar == nil {
                try request.allow(["driver", "count", "device_ids", "capabilities", "options"])
            }
            if request["count"]?.scalar != "all" {
                ignore(
                    ["count"], of: request, "the service gets all cards, or those in 'device_ids'")
            }
            let prefix = request["driver"]?.scalar == "cdi" ? "" : "nvidia.com/gpu="
            let names = try request.items("device_ids").map { try $0.text() }
            for name in names.isEmpty ? ["all"] : names {
                set("AddDevice", or: "--device", prefix + name, request)
            }
            warn(
                "it starts only on a machine that has the device, its driver and its CDI file; "
                    + "select one in 'placement'",
                request)
        }
    }
}
