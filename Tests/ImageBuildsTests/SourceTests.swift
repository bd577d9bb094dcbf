import ImageBuilds
import Testing

@Suite struct SourceTests {
    /// The images and the paths, or "unknown". A ";" ends a line.
    private func sources(_ text: String, target: String? = nil, _ arguments: String...) -> String {
        let file = Dockerfile(Array(text.replacing(";", with: "\n").utf8))
        return BuildSources(file, target: target, arguments: arguments)
            .map { ($0.images + ["|"] + $0.paths).joined(separator: " ") } ?? "unknown"
    }

    @Test(arguments: [
        ("FROM a;COPY x y /;add --chown=1 z /", "a | x y z"),
        ("\u{FEFF}FROM a\r;COPY x \\ \r;# comment;; y /\r;", "a | x y"),
        ("# escape=`;FROM a;RUN echo \\;COPY x `; y /", "a | x y"),
        (#"FROM --platform=$BUILDPLATFORM a;COPY ["x y", "/"]"#, "a | x y"),
        ("FROM a;COPY $X /", "a | ."),
        (#"FROM a;COPY "x y" /"#, "a | ."),
        ("FROM scratch;COPY --from=b /x /;RUN --mount=type=cache,from=c,target=/c true", "b c |"),
        ("FROM a;RUN --mount=type=cache,target=/c --mount=source=x,target=/x true", "a | x"),
        ("FROM a;RUN --mount=type=bind,target=/x true", "a | ."),
        ("FROM a;COPY <<'E' /x;FROM b;E;RUN echo $((1 <<2));COPY y /", "a | y"),
        ("FROM a AS a;COPY x /;FROM b;COPY y /;FROM A;COPY --from=1 /y /", "a b | x y"),
        ("ARG V=1;ARG B=\"a:${V}\";ARG E;FROM $B;FROM ${E:-c};COPY --from=0 / /", "a:1 c |"),
        ("# syntax=docker/dockerfile:1;FROM a", "a |"),
    ])
    func aBuildReadsWhatItsInstructionsName(text: String, expected: String) {
        #expect(sources(text) == expected)
    }

    @Test(arguments: [
        "", "FROM a;ADD https://example.org/x /", "FROM a;ADD git@example.org:x.git /",
        "FROM a;ADD $URL /", "FROM a;COPY --from=$B / /", "ARG TARGETARCH;FROM a-$TARGETARCH",
        "ARG V=1;FROM a:${V%.*}", "FROM a AS b;ONBUILD COPY . /;FROM b", "# syntax=other;FROM a",
    ])
    func someBuildsCanBeJudgedOnlyByTheBuilder(text: String) {
        #expect(sources(text) == "unknown")
    }

    @Test func aTargetReadsOnlyItsOwnStages() {
        let text = "ARG B=a;FROM $B AS base;COPY b /;FROM base AS db;COPY d /;FROM base;COPY w /"
        #expect(sources(text) == "a | b w")
        #expect(sources(text, target: "db", "B=other") == "other | b d")
        #expect(sources(text, target: "absent") == "unknown")
    }
}
