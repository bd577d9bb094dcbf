import Testing
import UnitFiles

@Suite struct InstallLinkTests {
    @Test(arguments: [
        (
            "a.service", "WantedBy=x.target y.device",
            ["x.target.wants/a.service", "y.device.wants/a.service"]
        ),
        (
            "a.service", "RequiredBy=x.service\nUpheldBy=\"y.service\"",
            ["x.service.requires/a.service", "y.service.upholds/a.service"]
        ),
        (
            "a.service", "WantedBy=x.target\nWantedBy=\nWantedBy=y.target y.target",
            ["y.target.wants/a.service"]
        ),
        (
            "a@1.service", "WantedBy=x@%i.service\nAlias=b@.service",
            ["x@1.service.wants/a@1.service", "b@1.service"]
        ),
        ("a.service", "Alias=b.service a.service c.socket d@1.service e", ["b.service"]),
        ("a.service", "WantedBy=../../etc/x.target .. x\nAlias=/etc/b.service\nAlso=c.service", []),
    ])
    func linksAreThoseOfSystemctlEnable(unit: String, install: String, paths: [String]) {
        #expect(InstallLink.all(in: "[Install]\n\(install)", of: unit).map(\.path) == paths)
    }
}
