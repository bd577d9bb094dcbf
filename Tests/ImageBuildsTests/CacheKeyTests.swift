import ImageBuilds
import Testing

@Suite struct CacheKeyTests {
    /// The lines that the builder gets; none if the file stays as it is. A ";" ends a line.
    private func keyed(_ text: String, _ arguments: String..., platform: String? = nil) -> [String]
    {
        let file = Dockerfile(Array(text.replacing(";", with: "\n").utf8))
        let context = BuildContext("/nonexistent", ignoreFiles: [])
        let bytes = CacheKeys(file, in: context, arguments: arguments, foreignPlatform: platform)
            .keyedFile
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n").map(String.init)
    }

    @Test(arguments: [
        (
            "FROM a;ARG V;COPY x /;ENV V=$V;LABEL v=$V",
            "FROM a;ARG V;COPY x /;KEY;ENV V=$V;LABEL v=$V"
        ),
        ("FROM a;ARG V;ENV A=1 \\;V=$V", "FROM a;ARG V;KEY;ENV A=1 \\;V=$V"),
        ("FROM a;ARG V;COPY <<E /x;ARG W;$V;E", "FROM a;ARG V;KEY;COPY <<E /x;ARG W;$V;E"),
        ("FROM a AS b;ARG V;FROM b;USER $V", "FROM a AS b;ARG V;FROM b;KEY;USER $V"),
        ("FROM a;ARG V;FROM b;ENV P=$PATH", ""),
        ("ARG V;FROM a:$V;ENV P=$PATH", ""),
        ("FROM a;ARG V;RUN make", ""),
    ])
    func aKeyComesBeforeTheFirstUseOfAnArgument(text: String, expected: String) {
        let lines = keyed(text, "V=1").map { $0.hasPrefix("ARG martlet_cache_") ? "KEY" : $0 }
        #expect(lines.joined(separator: ";") == expected)
    }

    @Test func aKeyChangesWithTheValueWhereverThatComesFrom() {
        let use = "FROM a;ARG V;ENV V=$V"
        let files = [
            keyed(use), keyed(use, "V=1"), keyed(use, "V=2"), keyed("FROM a;ARG V=3;ENV V=$V"),
            keyed("FROM a;ARG V=4;ENV V=$V"), keyed("ARG V=5;" + use), keyed("ARG V=6;" + use),
            keyed("ARG W;ARG V=${W%.*};" + use, "W=7"), keyed("ARG W;ARG V=${W%.*};" + use, "W=8"),
        ]
        #expect(Set(files.map { $0[$0.count - 2] }).count == files.count)
        #expect(keyed(use, "V=1", "OTHER=1") == keyed(use, "V=1"))
    }

    @Test func anotherPlatformGetsItsOwnLayersFromScratch() {
        let text = "FROM scratch;COPY x /"
        #expect(keyed(text) == [] && keyed("FROM a;COPY x /", platform: "linux/arm64") == [])
        #expect(keyed(text, platform: "linux/arm64")[1] != keyed(text, platform: "linux/386")[1])
    }
}
