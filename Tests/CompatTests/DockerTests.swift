import Base
import Compat
import Containers
import Testing

func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

@Suite struct DockerTests {
    @Test(arguments: [
        ("--rm -p 80:80 web -p 1", "--rm=true --publish=80:80 web -p 1"),
        ("-rm -name web -link db:db web", "--rm=true --name=web web"),
        (
            "--rm=false -itd -p80:80 -e=A=1 web",
            "--rm=false --interactive=true --tty=true --detach=true --publish=80:80 --env=A=1 web"
        ),
        (
            "-h %H -c 512 -P --net host web",
            "--hostname=%H --cpu-shares=512 --publish-all=true --network=host web"
        ),
        ("--log-driver=syslog --log-opt a=b --ulimit nofile=9 web", "--ulimit=nofile=9 web"),
    ])
    func runTakesDockersSpellings(line: String, expected: String) throws {
        let options = try DockerRun(words(line)).options
        #expect(options.flags + options.operands == words(expected))
    }

    @Test func mistakesAreNamed() {
        #expect(throws: Failure("unknown option '-x'")) { try DockerRun(["-x", "web"]) }
        #expect(throws: Failure("the option '--name' needs a value")) { try DockerRun(["--name"]) }
        #expect(throws: Failure.self) { try DockerCommand(words("-H tcp://192.0.2.1:2375 ps")) }
        #expect(
            (try? DockerCommand(words("--debug=true container ls -a")))?.podmanArguments == [
                "ps", "-a",
            ])
    }

    @Test func limitsBecomePropertiesOfTheUnit() throws {
        var run = try DockerRun(words("-m 64mb -c 512 --cpus 0.5 web"))
        #expect(run.takeUnitProperties() == ["MemoryMax=64M", "CPUWeight=50", "CPUQuota=50%"])
        #expect(run.options.flags == [])
    }

    @Test func collectionKeepsWhatUnitsName() throws {
        var collection = ImageCollection()
        collection.keepImages(
            namedIn: "ExecStart=docker run nginx:2\nImage=${HUB}/api:${TAG} db@sha256:aa")
        let rows = [
            #"{"Id":"new","Names":["docker.io/library/nginx:2"]}"#,
            #"{"Id":"old","Names":["docker.io/library/nginx:1"],"Created":2}"#,
            #"{"Id":"variable","Names":["example.com/api:7"]}"#,
            #"{"Id":"pinned","RepoDigests":["docker.io/library/db@sha256:aa"]}"#,
            #"{"Id":"used","Containers":1}"#, #"{"Id":"dangling","Created":1}"#,
        ]
        let images = try rows.map { try JSON(parsing: Array($0.utf8)) }
        #expect(collection.candidates(among: images) == ["dangling", "old"])
    }

    @Test(arguments: [
        "nginx:1.27", "library/nginx:1.27", "docker.io/nginx:1.27", "index.docker.io/nginx:1.27",
        "index.docker.io/library/nginx:1.27", "docker://docker.io/nginx:1.27",
    ])
    func everyNameOfAnImageKeepsIt(name: String) throws {
        var collection = ImageCollection()
        collection.keepImages(namedIn: "Image=\(name)")
        let images = try [
            #"{"Id":"named","Names":["docker.io/library/nginx:1.27"]}"#,
            #"{"Id":"other","Names":["quay.io/nginx:1.27"]}"#,
        ].map { try JSON(parsing: Array($0.utf8)) }
        #expect(collection.candidates(among: images) == ["other"])
    }

    @Test func keysOfAnyContentComeBack() {
        var secret = KeyedSecret()
        secret.set("a.txt", Array("one\ntwo".utf8))
        secret.set("B", Array("x=y".utf8))
        #expect(KeyedSecret(parsing: secret.bytes) == secret)
        #expect(
            KeyedSecret(parsing: Array("\u{FEFF}A=1\r\n../b=2\r\n".utf8)).bytes
                == Array("A=1\n".utf8))
    }

    @Test func aProbeNeedsItsThresholds() {
        var probe = ContainerProbe(.readiness, .tcp(port: 80))
        probe.successThreshold = 2
        #expect(ContainerProbe(probe.json) == probe)
        let verdicts = [true, false, true, true, false, false, false].map {
            probe.record(success: $0)
        }
        #expect(verdicts == [nil, nil, nil, true, nil, nil, false])
    }

    @Test func anyCommandLineIsReadOrRefused() {
        let parts = words(
            "- -- --- -p -it -e= --volume --mount=volume=a --port=: a,source=/ = run set --ttl 0 é")
        var generator = SeededGenerator(seed: 1, name: "command lines")
        var accepted = 0
        for _ in 0..<5_000 {
            let line = (0..<Int.random(in: 0...6, using: &generator)).map { _ in
                parts.randomElement(using: &generator)!
            }
            let results: [Any?] = [
                try? DockerRun(line), try? DockerCommand(line).parsed(),
                try? EtcdCommand(line).request(),
                try? FleetCommand(line).arguments(),
                try? RktRun(line).podmanOptions(
                    image: "a", uuid: "1", labels: nil, environment: []),
            ]
            accepted += results.count { $0 != nil }
        }
        #expect(accepted > 1_000)
    }
}
