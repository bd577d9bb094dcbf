import ClusterModel
import Problems
import Testing
import Volumes
import Wire

@Suite struct MountRuleTests {
    private var cluster = SampleCluster()

    @Test mutating func aMachineThatIgnoresAWrittenMountIsAWarning() {
        let released = "[Container]\nImage=a\n[X-Martlet]\nFile=:/site:rw\n"
        cluster.submit("app.service", released + "[X-Mounts]\nFolder=app.site /site owner\n")
        cluster.run("app.service", on: "m3")
        #expect(cluster.summary == [])
        cluster.view.machines["m3"]?.inventory = .init(volumes: [VolumeUsage(name: "app.site")])
        #expect(cluster.summary == ["warning volume-not-mounted mount/m3/app.service/app.site"])
        cluster.view.volumes = [VolumeRecord(name: "app.site", unit: "app.service", machine: "m3")]
        #expect(cluster.problems.map(\.command) == ["martlet unit stop app.service"])
        var updated = cluster
        updated.view.machines["m3"]?.keepsMounts = true
        #expect(updated.summary == [])
        cluster.submit("app.service", released)
        #expect(cluster.summary == [])
    }

    @Test mutating func unmergedWritesAreAWarningThatSaysWhereTheyAre() throws {
        let name = UnmergedFiles.name(for: VolumeName(name: "app.site"), .writes, id: 7).name
        cluster.view.machines["m3"]?.inventory = .init(volumes: [VolumeUsage(name: name)])
        let problem = try #require(cluster.problems.first)
        #expect(problem.sentence.hasPrefix("volume 'app.site' lacks the writes"))
        #expect(problem.cause.contains("'m3' in /var/lib/containers/storage/volumes/\(name)/_data"))
        #expect(
            problem.command == "martlet volume export \(name) --machine m3 --output \(name).tar")
    }
}
