import ClusterModel
import Testing
import Tickets
import Wire

/// What a deployer can ask of a machine, whatever it writes into a ticket.
@Suite struct ProjectCallTests {
    private let role = ProjectRole.permissions(of: "blog")

    private func permits(_ mode: PermissionMode, _ path: String) -> Bool {
        role.contains {
            SystemKeys.key(path).starts(with: $0.key) && [mode, .readWrite].contains($0.mode)
        }
    }

    @Test func theCommandIsBoundToTheProject() throws {
        let call = try ProjectCall(["volume move", "blog_files", "m2", "--rate=5"], for: "blog")
        #expect(
            call.command(by: "ci").joined(separator: " ")
                == "env -u HOME MARTLET_CALL_PROJECT=blog MARTLET_CALL_USER=ci martlet volume move "
                + "--namespace=blog blog_files m2 --rate=5")
        let words = ["mounts", "edit", "folder", "blog.site"]
        #expect(
            try ProjectCall(words, for: "blog").command(by: "ci") == ["martlet-scheduler"] + words)
    }

    @Test(arguments: [
        [], ["machine shell", "m1"], ["volume", "export", "a"], ["volume export --output=/a", "a"],
        ["health", "--namespace=shop"], ["health", "--host=a"], ["health", "--config", "a"],
        ["health", "extra"], ["health", "--"], ["health", "--json=a"], ["events", "--unit="],
        ["events", "--unit=-a"], ["volume export", "a", "--output=a"], ["volume export", "../a"],
        ["volume import", "a", "file"], ["volume import", "a", "--trust"], ["volume backup"],
        ["volume restore", "--lost"], ["volume restore", "a", "b", "--output=/a"],
        ["trace", "a b"],
        ["trace", "$a"], ["trace", ""], ["compose down", "--file=a"],
        ["compose down", "-p", "shop"], ["mounts", "edit", "folder", "shop.site"],
        ["mounts", "edit", "file", "blog./../martlet"], ["mounts", "prepare", "file", "blog.a"],
        ["mounts", "sent", "folder", "blog.a", "--json"],
    ])
    func nothingElseIsRun(arguments: [String]) {
        #expect(throws: ProjectCall.Fault.self) { try ProjectCall(arguments, for: "blog") }
    }

    @Test(arguments: [
        "dir:/var/lib", "oci-archive:/a.tar", "docker-archive:a", "containers-storage:shop-web",
        "sha256:0a", "-a", "/a", "a b", "",
    ])
    func aPullReadsNothingOfTheMachine(image: String) {
        #expect(PullTicket.command(["missing", image], for: "blog") == nil)
    }

    @Test func aPullTakesNoNameForAnID() {
        #expect(PullTicket.command(["missing", "db"], for: "blog")?.last == "db:latest")
        #expect(
            PullTicket.command(["always", "a.test:5/b:1"], for: "blog")?.last == "a.test:5/b:1")
    }

    @Test(arguments: [
        ("project/blog:/m1/1", Ticket.Purpose.project("blog")), ("project/blog:shop:/m1/1", nil),
        ("project/blog:a.service/m1/1", nil), ("exec/blog:shop:/m1/1", nil),
        ("journal/blog:*/m1/1", nil), ("exec/blog:/../shell/m1/1", nil),
    ])
    func aKeyOfTheRoleNamesOnlyItsNamespace(path: String, purpose: Ticket.Purpose?) {
        #expect(permits(.write, "calls/" + path))
        #expect(Ticket(key: SystemKeys.key("calls/" + path))?.purpose == purpose)
    }

    @Test func theRoleHasNoKeyOfAnotherProject() {
        #expect(ProjectRole.projects(in: role) == ["blog"])
        for path in ["pushed/names/blog/tag/a:1", "pushed/names//tag/a:1", "volumes/blog:a"] {
            #expect(permits(.read, path))
        }
        for path in [
            "pushed/names/shop/tag/a:1", "pushed/names/blog2/tag/a:1", "services/a", "events/1",
            "network/ingress/domains/a", "health/problems/a", "units/blog2:a.service", "work/m1/a",
        ] {
            #expect(!permits(.read, path), "\(path)")
        }
        for path in ["volumes/blog:+operation.1", "calls/shell/m1/1", "pushed/names//tag/a:1"] {
            #expect(!permits(.write, path), "\(path)")
        }
    }

    @Test(arguments: [
        ("read the cluster records 'events/*'", "read the timeline", "read --cluster-state"),
        ("read the cluster records 'units/shop:*'", "read the units of 'shop'", "--units-of shop"),
        ("read the cluster records 'secrets/*'", "read the secrets of all projects", nil),
        (
            "write the cluster record 'pushed/names/shop/tag/a:1'", "write the images of 'shop'",
            "--units-of shop"
        ),
        (
            "write the cluster record 'calls/shell/m1/1'", "run commands on the machines",
            "--machine-access shell"
        ),
        (
            "write the cluster record 'calls/exec/shop:a.service/m1/1'",
            "run commands in the units of 'shop'", "--units-of shop"
        ),
    ])
    func aRefusalNamesTheGrant(store: String, words: String, grant: String?) {
        let missing = MissingPermission("permission denied: user 'ci' may not " + store)
        #expect(missing?.message == "permission denied: user 'ci' may not " + words)
        #expect(missing?.grant == grant)
    }

    @Test func aDeployerIsPointedToItsOwnProject() throws {
        let refused = "permission denied: user 'ci' may not write"
        let missing = try #require(MissingPermission(refused + " the cluster record 'units/src:a'"))
        #expect(
            missing.sentences(forDeployerOf: ["blog", "shop"])
                == refused + " the units of 'src'. This user has 'blog', 'shop': add '--namespace "
                + "blog', or 'name: blog' to the Compose file. Root allows more with "
                + "'martlet role grant ROLE --units-of src'")
        #expect(missing.sentences(forDeployerOf: ["blog", "src"]) == missing.sentences)
    }
}
