import CloudConfig
import PlatformData
import Testing

@Suite struct SourceSearchTests {
    final class Machine {
        var sources: [Source: SourceData] = [:]
        var asked: [Source] = []

        /// A platform that is not among the sources does not answer.
        func search(_ arguments: String) throws -> SourceSearch {
            var settings = SourceSettings()
            try settings.add(arguments: arguments)
            return SourceSearch(settings) { [self] (source) throws(Diagnostic) in
                asked.append(source)
                if case .platform = source, sources[source] == nil {
                    throw Diagnostic(.error, "timed out")
                }
                return sources[source]
            }
        }
    }

    let machine = Machine()

    @Test func withoutAPlatformNoServiceIsAsked() throws {
        #expect(try machine.search("cloud-config-url=u").find() == nil)
        #expect(machine.asked == [.file, .url("u"), .credential, .firmware, .seed(nil), .drive])
    }

    @Test func aDriveWithoutUserDataNeedsNoService() throws {
        let search = try machine.search("martlet.platform=openstack")
        #expect(throws: Diagnostic.self) { try search.find() }
        machine.sources[.drive] = try seed(text: "")
        let data = try #require(try search.find())
        #expect(data.metadata?.sshKeys == [key] && data.found(.warning, "timed out"))
        #expect(data.network == nil, "the service's settings of an earlier boot must stay")
    }

    @Test(arguments: [("", "service"), ("#!/bin/sh", "NoCloud seed")])
    func thePlatformAddsWhatTheDriveLacks(text: String, winner: String) throws {
        let local = try seed(network: "{version: 2, ethernets: {eth0: {dhcp4: true}}}", text: text)
        let metadata = Metadata(hostName: "vm", sshKeys: [])
        machine.sources[.drive] = local
        machine.sources[.platform(.openstack, isOptional: true)] = SourceData(
            name: "service", text: userData, metadata: metadata)
        let data = try #require(try machine.search("martlet.platform=openstack").find())
        #expect(data.name == winner && data.network == local.network)
        #expect(data.metadata == Metadata(hostName: "vm", sshKeys: [key]))
    }

    @Test(arguments: [
        ("cloud-config-url=u ds=nocloud;s=http://seed/", [Source.drive]),
        ("martlet.platform=hetzner", [.seed(nil)]),
        ("martlet.platform=digitalocean", [.seed(nil), .linkLocal(.digitalocean)]),
    ])
    func nothingWaitsForTheNetworkBeforeItHasSettings(arguments: String, asked: [Source]) throws {
        _ = try machine.search(arguments).findBeforeNetwork()
        #expect(machine.asked == asked)
    }

    @Test func aMachineThatJoinedWithoutTheSettingsKeepsItsNetwork() throws {
        var settings = SourceSettings()
        #expect(settings.takesNetwork(hasTakenIt: false, isInCluster: false))
        #expect(settings.takesNetwork(hasTakenIt: true, isInCluster: true))
        #expect(!settings.takesNetwork(hasTakenIt: false, isInCluster: true))
        try settings.add(arguments: "network-config=enabled")
        #expect(settings.takesNetwork(hasTakenIt: false, isInCluster: true))
        try settings.add(arguments: "network-config=disabled")
        #expect(!settings.takesNetwork(hasTakenIt: true, isInCluster: false))
    }

    @Test(arguments: [
        ("chassis_asset_tag", "OpenTelekomCloud", Platform?.some(.openstack)),
        ("chassis_asset_tag", "HUAWEICLOUD", .openstack),
        ("chassis_asset_tag", "SAP CCloud VM", .openstack),
        ("chassis_asset_tag", "Samsung Cloud Platform", .openstack),
        ("sys_vendor", "VMware, Inc.", .vmware), ("sys_vendor", "QEMU", nil),
    ])
    func dmiNamesThePlatform(file: String, value: String, platform: Platform?) {
        var settings = SourceSettings()
        settings.detect { $0 == file ? value : "" }
        #expect(settings.platform == platform)
    }
}
