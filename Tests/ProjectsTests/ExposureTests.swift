import Base
import ClusterModel
import NetworkModel
import Testing
import UnitFiles
import Wire

@testable import Projects

/// What `up` says about who reaches a project, and about whose project it is.
@Suite struct ExposureTests {
    private var shop = Shop()
    private static let (open, closed) = (
        "PublishPort=25:25;[X-Martlet];Public=25", "PublishPort=25:25"
    )

    @Test mutating func itAsksBeforeAPortThatStaysIsClosedOrOpened() throws {
        try shop.up(["mail": Self.open])
        #expect(try shop.plan(["mail": "Label=1"]).closings == [])
        let plan = try shop.plan(["mail": Self.closed])
        #expect(
            plan.closings.map { $0.prefix(48) } == [
                "closes the port 25/tcp of 'mail' to the internet"
            ])
        #expect(plan.ports(ClusterView()).map(\.clients) == ["private addresses"])
        #expect(try shop.up(["mail": Self.closed]) == [])
        let opening =
            "opens the port 25/tcp of 'mail' to all addresses, and not only to private ones"
        #expect(try shop.plan(["mail": Self.open]).losses == [opening])
        #expect(try shop.rollback().warnings.contains { $0.contains(opening) })
    }

    @Test mutating func aPasswordClosesThePortThatWouldBypassIt() throws {
        let site = "PublishPort=3000:80;[X-Service];Port=80;Domain=a.test"
        try shop.up(["web": site])
        let plan = try shop.plan([
            "web": site + " password=@token;[X-Service ssh];Port=22;IngressPort=2222 allow=::1"
        ])
        #expect(
            plan.closings == [
                "closes the port 3000/tcp of 'web', which would bypass the restriction of 'a.test'"
            ])
        #expect(
            plan.ports(ClusterView()).map { "\($0.ports): \($0.clients)" } == [
                "2222/tcp: ::1", "3000/tcp: the cluster's machines, because 'a.test' is restricted",
            ])
    }

    @Test(arguments: [
        "https://token:x@Git.example.org/team/shop.git", "git@git.example.org:team/shop",
        "ssh://git@git.example.org:2222/team/shop.git/",
    ])
    func aRepositoryIsTheSameInEverySpellingAndHasNoLogin(remote: String) {
        let source = ProjectSource(remote: remote, prefix: "docker/", folder: "a:/b")
        #expect(source.repository == "git.example.org/team/shop:docker")
    }

    @Test(arguments: [
        ("h/a", "x:/a", "h/a", "y:/b", false), ("h/a", "x:/a", "h/b", "x:/a", true),
        ("", "x:/a", "", "x:/a", false), ("", "x:/a", "", "y:/a", true),
        ("", "x:/a", "h/a", "x:/a", false),
    ])
    mutating func aStrangerHasAnotherRepositoryOrElseAnotherFolder(
        repository: String, folder: String, otherRepository: String, otherFolder: String,
        isStranger: Bool
    ) throws {
        let other = ProjectSource(repository: otherRepository, folder: otherFolder)
        #expect(other.objection(toProject: "shop", in: shop.cluster.view) == nil)
        shop.source = ProjectSource(repository: repository, folder: folder)
        try shop.up(["web": "Label=1"])
        try shop.up(["web": "Label=2"])
        try shop.rollBack()
        #expect((other.objection(toProject: "shop", in: shop.cluster.view) != nil) == isStranger)
    }

    @Test mutating func aProjectThatHasMovedIsAskedAboutOnceEvenIfNothingChanges() throws {
        try shop.up(["web": "Label=1"])
        shop.source = ProjectSource(folder: "laptop:/moved")
        shop.cluster.commit(try shop.plan(["web": "Label=1"]).writes(recording: shop.source))
        #expect(shop.source.objection(toProject: "shop", in: shop.cluster.view) == nil)
        #expect(try shop.plan(["web": "Label=1"]).writes(recording: shop.source).isEmpty)
    }

    @Test mutating func theFirstDeploymentThatIsolatesListsWhatThatCuts() throws {
        var machines = ClusterView()
        machines.apply(SystemKeys.networkHead, NetworkHead(range: "10.24.0.0/13").encoded)
        let seen = [
            CrossingConnection(client: "shop:web@1.service", target: "blog:db", port: "5432/tcp"),
            CrossingConnection(client: "blog:web.service", target: "shop:web", port: "80/tcp"),
            CrossingConnection(
                client: "shop:web.service", target: "the machine m1", port: "22/tcp"),
            CrossingConnection(client: "blog:web.service", target: "wiki:db", port: "5432/tcp"),
        ]
        machines.apply(
            SystemKeys.networkStatuses + "m1".utf8, NetworkStatus(crossings: seen).encoded)
        let cuts = try shop.plan(["web": "Label=1"]).cuts(machines).map {
            $0.split(separator: " from ")[1]
        }
        #expect(
            cuts == [
                "'blog:web.service' to 'shop:web' on 80/tcp",
                "'shop:web.service' to the machine m1 on 22/tcp",
                "'shop:web@1.service' to 'blog:db' on 5432/tcp",
            ])
        #expect(
            try shop.plan(["web": "[X-Network];Network=blog_default;ClusterAPIs=yes"]).cuts(
                machines) == [])
        for key in [
            SystemKeys.noIsolation, SystemKeys.isolation, SystemKeys.isolatedProjects + "shop".utf8,
        ] {
            var later = machines
            later.apply(key, [])
            #expect(try shop.plan(["web": "Label=1"]).cuts(later) == [])
        }
    }
}
