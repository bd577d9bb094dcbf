import Base
import Diagnostics
import Testing

@Suite struct RedactorTests {
    @Test(arguments: [
        ("cannot get https://ann:pw@host/a?b=c: refused", "cannot get https://[redacted]: refused"),
        (
            "post to 'https://hooks.test/T0/B1' failed",
            "post to 'https://hooks.test/[redacted]' failed"
        ),
        ("http://10.0.0.1:80?sig=a'b", "http://10.0.0.1:80?[redacted]"),
        ("serving on http://127.0.0.1:2389/", "serving on http://127.0.0.1:2389/"),
        ("the token martlet1.0a1b.2c3d is wrong", "the token [redacted] is wrong"),
        ("DB_PASSWORD=a1 USER=ann", "DB_PASSWORD=[redacted] USER=ann"),
        ("--api-key = \"a b\" next", "--api-key = \"[redacted]\" next"),
        (#"{"secret_key": "a1", "user": "ann"}"#, #"{"secret_key": "[redacted]", "user": "ann"}"#),
        ("secrets-key-file = /etc/key", "secrets-key-file = /etc/key"),
        ("Authorization: Bearer a1\nnext", "Authorization:[redacted]\nnext"),
        (
            "-----BEGIN EC PRIVATE KEY-----\nMHc\n-----END EC PRIVATE KEY-----\nnext",
            "-----BEGIN EC PRIVATE KEY-----[redacted]-----END EC PRIVATE KEY-----\nnext"
        ),
        ("-----BEGIN PRIVATE KEY-----\nMHc", "-----BEGIN PRIVATE KEY-----[redacted]"),
        ("://", "://"), ("password=", "password="), ("token='", "token='"), ("", ""),
    ])
    func whatIsSecretByItsFormGoes(text: String, expected: String) {
        #expect(Redactor().redact(text) == expected)
    }

    @Test(arguments: [
        ("swordfish", "a swordfish, b", "a [redacted], b"),
        ("swordfish", "a xswordfishy b", "a [redacted] b"),
        ("store", "martlet-store: no store.", "martlet-store: no [redacted]."),
        ("two \"big\" words", #"said two \"big\" words"#, "said [redacted]"),
        ("first line\nsecond line\n}\n", "  second line }", "  [redacted] }"),
        ("swordfish", "auth c3dvcmRmaXNo", "auth [redacted]"),
        ("sword fish", "as sword%20fish", "as [redacted]"),
        ("a value that is cut off later", "is a value that is cut", "is [redacted]"),
        ("10.0.0.1", "at 10.0.0.1", "at 10.0.0.1"), ("abc", "abc", "abc"),
    ])
    func aKnownValueGoesInEverySpelling(value: String, text: String, expected: String) {
        var redactor = Redactor()
        redactor.learn(value)
        #expect(redactor.redact(text) == expected)
    }

    @Test func overlappingValuesLeaveNoRest() {
        var redactor = Redactor()
        redactor.learn("one two three")
        redactor.learn("two three four")
        #expect(redactor.redact("< one two three four >") == "< [redacted] >")
    }

    private func expectKnown(_ redactor: Redactor, _ secrets: [String], but plain: [String]) {
        for secret in secrets { #expect(redactor.redact("is \(secret)") == "is [redacted]") }
        for word in plain { #expect(redactor.redact(word) == word) }
    }

    @Test func aUnitFileGivesAwayItsVariablesAndCredentials() {
        var redactor = Redactor()
        redactor.learn(
            unitFile: """
                [Service]
                Environment=A=first-value "B=second value" \\
                  DSN=postgres://ann:third%21@db/app
                SetCredential=name:fourth-value
                ExecStart=/usr/bin/podman run -e C=fifth-value --password sixth-value --token=seventh nginx
                """)
        let secrets = ["first-value", "second value", "third!", "fourth-value", "fifth-value"]
        expectKnown(
            redactor, secrets + ["sixth-value", "seventh"], but: ["nginx", "/usr/bin/podman"])
    }

    @Test func anAttachedFileGivesAwayItsPasswords() {
        let text = """
            [X-Martlet]
            File=:/a
            [X-File /a]
            File=0644 - - ""
            Line=|password: first-value|
            Line=|root = /usr/share/nginx/html|
            """
        var redactor = Redactor()
        redactor.learn(unitFile: text)
        expectKnown(redactor, ["first-value"], but: ["/usr/share/nginx/html"])
    }

    @Test func aCloudConfigGivesAwayItsFilesCommandsAndCredentials() {
        var redactor = Redactor()
        redactor.learn(
            cloudConfig: Array(
                """
                #cloud-config
                hostname: worker-one
                users: [{name: operator, passwd: first-value}]
                write_files:
                  - {path: /etc/app.conf, content: "key: second-value"}
                  - {path: /etc/other, encoding: b64, content: dGhpcmQtdmFsdWU=}
                runcmd: [login fourth-value]
                coreos:
                  units: [{name: a.service, content: "[Service]\\nEnvironment=A=fifth-value"}]
                martlet: {cluster: {token: martlet1.0a1b.sixth-value}}
                """.utf8))
        let secrets = ["first-value", "second-value", "third-value", "login fourth-value"]
        expectKnown(
            redactor, secrets + ["fifth-value", "sixth-value"], but: ["worker-one", "a.service"])
    }

    @Test func aCloudConfigThatDoesNotParseIsSecretThroughout() {
        var redactor = Redactor()
        redactor.learn(cloudConfig: Array("#cloud-config\nkey: [first-value\n\t: }".utf8))
        expectKnown(redactor, ["key: [first-value"], but: [])
    }

    @Test func aSecretGivesAwayItsParts() {
        var redactor = Redactor()
        let target = #"{"location": "s3://id:first-value@bucket", "key": "second-value"}"#
        redactor.learn(document: Array(target.utf8))
        redactor.learn(environmentFile: "# A comment.\nA='third value'\n")
        redactor.learn(configFile: "health-check = fourth-value\nname = worker-one\n")
        let secrets = ["first-value", "second-value", "third value", "fourth-value"]
        expectKnown(redactor, secrets, but: ["worker-one"])
    }

    @Test func jsonStaysJSON() {
        let json = JSON.object([.init("cause", .array([.string("password=\"a"), .integer(1)]))])
        #expect(Redactor().redact(json).line == #"{"cause":["password=\"[redacted]",1]}"#)
    }

    @Test func onlyListedSettingsKeepTheirValues() {
        let config = "# token a1\nname = m1\nnew-option = a1\nstray a1\n"
        #expect(VisibleSettings.text(ofConfig: config) == "name = m1\nnew-option = [redacted]\n")
        let unit = "# a1\n[Service]\nType=exec\nExecStart=/bin/a a1\nEnvironment=A=a1\n"
        #expect(
            VisibleSettings.text(ofUnit: unit)
                == "[Service]\nType=exec\nExecStart=[redacted]\nEnvironment=[redacted]\n")
    }
}
