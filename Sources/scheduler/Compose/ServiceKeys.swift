/// The keys of a service in the Compose specification, by what becomes of them.
enum ServiceKeys {
    private static let converted = """
        annotations build cap_add cap_drop cgroup command configs container_name cpu_period
        cpu_quota cpu_shares cpus cpuset depends_on deploy device_cgroup_rules devices dns dns_opt
        dns_search entrypoint env_file environment expose extends extra_hosts gpus group_add
        healthcheck hostname image init ipc label_file labels links logging mem_limit
        mem_reservation memswap_limit network_mode networks oom_score_adj pid pids_limit platform
        ports post_start pre_stop privileged profiles pull_policy pull_refresh_after read_only
        restart runtime scale
        secrets security_opt shm_size stdin_open stop_grace_period stop_signal sysctls tmpfs tty
        ulimits user userns_mode uts volumes volumes_from working_dir x-martlet
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    /// Keys without an effect, and why.
    static let ignored: [(keys: [String], reason: String)] = [
        (["attach"], "logs are read with 'martlet compose logs'"),
        (["blkio_config"], "use the IO… options of 'Service' in 'x-martlet'"),
        (["cgroup_parent"], "a container is in its unit's cgroup"),
        (["cpu_count", "cpu_percent", "isolation"], "it is for Windows"),
        (
            ["cpu_rt_period", "cpu_rt_runtime", "mem_swappiness", "oom_kill_disable"],
            "cgroup v2 does not have it"
        ),
        (["develop"], "files are not watched"),
        (["domainname"], "give the whole name in 'hostname'"),
        (["external_links"], "join the other project's network as an external one"),
        (["mac_address"], "the cluster assigns addresses"),
        (["storage_opt"], "containers have no disk quota"),
    ]

    /// Keys without which the service cannot work, and what to do.
    private static let refused = [
        "credential_spec": "it is for Windows; remove it",
        "models": "run the model's server as a service with an image",
        "provider": "run it as a service with an image",
        "use_api_socket": "mount /var/run/docker.sock, which shows one machine",
    ]

    static func check(_ service: Node) throws {
        try service.allow(converted + ignored.flatMap(\.keys) + refused.keys.sorted())
        for (key, value) in try service.entries() {
            if let remedy = refused[key] {
                throw value.error("'\(key)' is not supported: \(remedy)")
            }
        }
    }
}
