import Testing
import UnitFiles

@Suite struct VolumeTests {
    private static let container = "[Container]\nImage=box\n"
    private static let service = "[Service]\nExecStart=/bin/true\n"

    private func warnings(_ text: String, _ name: String = "a") throws -> [String] {
        let (file, name) = (UnitFile(text), try UnitName(name))
        return UnitWarnings.all(in: file, UnitSpec(file, of: name), of: name).map(\.message)
    }

    @Test(arguments: [
        (container + "Volume=notes:/data", ["notes"]),
        (container + "Volume=\"notes:/data:ro,Z\"\r\nVolume=notes:/other", ["notes"]),
        (container + "Volume=data-%i:/data\nVolume=%N:/more", ["data-2", "db@2"]),
        (container + "Volume=pg.volume:/data", ["systemd-pg"]),
        (container + "Mount=type=volume,source=notes,target=/data", ["notes"]),
        (container + "PodmanArgs=--volume=a:/a -v b:/b --mount src=c,dst=/c", ["a", "b", "c"]),
        (container + "Volume=/data\nVolume=/srv:/srv\nVolume=%d/key:/key\nVolume=./x:/x", []),
        (container + "Mount=type=tmpfs,target=/x\nMount=type=image,source=box,target=/y", []),
        (container + "Exec=grep -v a:/b", []),
        ("[Service]\nExecStart=/usr/bin/docker run --rm -v pg:/data postgres", ["pg"]),
        ("[Service]\nExecStart=/bin/sh -c 'exec podman run -itv \"pg:/data\" x'", ["pg"]),
        ("[Service]\nExecStartPre=-/usr/bin/docker create \\\n  --volume pg:/data x", ["pg"]),
        ("[Service]\nExecStart=/usr/bin/tool run -v pg:/data", []),
        (service + "StateDirectory=a b/c/ d:link\nCacheDirectory=e", ["a", "b/c", "d"]),
        (service + "StateDirectory=a\nStateDirectory=\nStateDirectory=db/%i", ["db/2"]),
    ])
    func theVolumesOfAFile(text: String, names: [String]) throws {
        let name = try UnitName("db@2")
        let spec = UnitSpec(text, of: try #require(name.template)).resolved(for: name)
        #expect(spec.volumes.map { $0.resolved(for: name).name } == names)
        #expect(spec.keepsData == !names.isEmpty)
    }

    @Test(arguments: [
        ("", true), ("Sticky=no", true), ("Sticky=10m", true), ("Ephemeral=yes", false),
        ("Global=yes", false),
    ])
    func onlyEphemeralLetsAVolumeBeLeftBehind(option: String, keepsData: Bool) throws {
        let text = Self.container + "Volume=notes:/data\n[X-Martlet]\n" + option
        #expect(UnitSpec(text, of: try UnitName("a")).keepsData == keepsData)
    }

    @Test(arguments: [
        (container + "Volume=/srv/db:/data", true), (container + "Volume=${DATA}:/data", true),
        (container + "Mount=type=bind,src=/srv/db,dst=/data", true),
        ("[Service]\nExecStart=/usr/bin/docker run -v /srv/db:/data x", true),
        (container + "Volume=/srv/db:/data:ro", false),
        (container + "Mount=type=bind,src=/srv/db,dst=/data,readonly", false),
        (container + "Volume=/var/run/docker.sock:/s\nVolume=%t/x:/x", false),
        (container + "Volume=/srv/db:/data\n[X-Martlet]\nSticky=yes", false),
        (container + "Volume=/srv/db:/data\n[X-Martlet]\nEphemeral=yes", false),
        (container + "Volume=/srv/db:/data\n[X-Martlet]\nGlobal=yes", false),
    ])
    func aWritableHostPathGetsAWarning(text: String, warns: Bool) throws {
        #expect(try warnings(text).map { $0.contains("Sticky=yes") } == (warns ? [true] : []))
    }

    @Test func instancesThatWouldShareAVolumeGetAWarning() throws {
        let text = Self.container + "Volume=pages:/data\n[X-Martlet]\nCount=2"
        #expect(try warnings(text, "a@").map { $0.contains("'pages-%i'") } == [true])
        #expect(try warnings(text.replacing("pages", with: "pages-%i"), "a@").isEmpty)
    }
}
