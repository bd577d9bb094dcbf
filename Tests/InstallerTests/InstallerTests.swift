import BootSlots
import Installer
import Testing

@Suite struct TargetDiskTests {
    private static let zeros = [UInt8](repeating: 0, count: TargetDisk.sampleSize)

    private func disk(
        isPartition: Bool = false, size: Int = 2 << 30, sample: [UInt8] = zeros,
        signatures: [String] = []
    ) -> TargetDisk {
        TargetDisk(isPartition: isPartition, size: size, sample: sample, signatures: signatures)
    }

    @Test func aBlankDiskOfTheSmallestSizeIsTaken() {
        let blank = disk()
        #expect(blank.data == nil && blank.refusal(mayWipe: false) == nil)
    }

    @Test func dataIsErasedOnlyOnRequest() {
        let unknown = disk(sample: Array(Self.zeros.dropLast()) + [1])
        for (disk, data) in [
            (disk(signatures: ["gpt", "PMBR", "gpt"]), "PMBR, gpt"), (unknown, "unknown data"),
        ] {
            #expect(
                disk.refusal(mayWipe: false)
                    == "it has data (\(data)). To erase all of it, add --wipe")
            #expect(disk.refusal(mayWipe: true) == nil && disk.data == data)
        }
    }

    @Test func wipingDoesNotMakeADiskFit() {
        #expect(
            disk(isPartition: true).refusal(mayWipe: true)
                == "it is a partition; name the whole disk")
        for disk in [disk(size: (2 << 30) - 1), disk(size: -1), disk(sample: [])] {
            #expect(disk.refusal(mayWipe: true) == "it is unreadable, or smaller than 2 GiB")
        }
    }
}

@Suite struct InstallPlanTests {
    private func steps(slot: String = "", userData: [UInt8]? = nil, arguments: String = "") throws
        -> [InstallPlan.Step]
    {
        var release = RunningRelease(osRelease: "ID=martlet\nVERSION_ID=\"1.2\"\n", slot: slot)
        release.image = KernelImage(commandLine: "quiet")
        return InstallPlan(
            release, userData: userData, arguments: try KernelArguments(parsing: arguments),
            work: "/w"
        ).steps
    }

    private func text(of path: String, in steps: [InstallPlan.Step]) -> String? {
        for case .write(let bytes, path, _) in steps {
            return String(decoding: bytes, as: UTF8.self)
        }
        return nil
    }

    @Test(arguments: [("", "/run/martlet-boot/kernel.efi"), ("b\n", "/efi/EFI/martlet/b.efi")])
    func theRunningReleaseGoesIntoSlotA(slot: String, kernel: String) throws {
        let steps = try steps(slot: slot)
        #expect(steps.contains(.copy(kernel, to: "/w/esp/EFI/martlet/a.efi")))
        #expect(
            text(of: "/w/esp/loader/entries/martlet-a.conf", in: steps)
                == BootEntry.first(release: "1.2").text)
        #expect(text(of: "/w/1-root-a.conf", in: steps)?.contains("CopyBlocks=") == true)
        #expect(text(of: "/w/2-root-b.conf", in: steps)?.contains("CopyBlocks=") == false)
    }

    @Test func theDiskIsWrittenOnlyAfterEveryFileWasGathered() throws {
        let last = Array(try steps().drop { $0 != .partition })
        #expect(
            last == [
                .partition, .embed("/w/core.img", sector: 64), .embed("/w/boot.img", sector: 0),
            ])
    }

    @Test func theBuilderOfTheRunningDiskGoesAlong() throws {
        var release = RunningRelease(osRelease: "VERSION_ID=1\n", slot: "a")
        (release.image, release.builder) = (KernelImage(commandLine: "quiet"), "/var/lib/a/b.tar")
        let plan = InstallPlan(
            release, userData: nil, arguments: try KernelArguments(parsing: ""), work: "/w")
        #expect(plan.steps.contains(.copy("/var/lib/a/b.tar", to: "/w/state/lib/a/b.tar")))
    }

    @Test func onlyRootReadsTheUserData() throws {
        let path = "/w/state/lib/martlet/provision/user-data"
        let (with, without) = (try steps(userData: [1]), try steps())
        #expect(with.contains(.write([1], to: path, mode: 0o600)))
        #expect(text(of: path, in: without) == nil)
    }

    @Test func theFirstBootHasTheKernelArguments() throws {
        let entry = text(
            of: "/w/esp/loader/entries/martlet-a.conf", in: try steps(arguments: "ip=dhcp"))
        #expect(entry?.contains("\noptions quiet martlet.added=1 ip=dhcp\n") == true)
    }
}
