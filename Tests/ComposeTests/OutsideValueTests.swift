import Compose
import Testing

/// Which values come from `.env`, `env_file` or the shell.
@Suite struct OutsideValueTests {
    private let files = [
        ".env": "DB_PASSWORD=planted\nPORT=80\nURL=redis://a:planted@db\nEMPTY=\n",
        "web.env": "MAIL=b\n",
    ]

    @Test(arguments: [
        ("environment: {A: 'x${PORT}', B: plain, C: '${UNSET:-default}', D: $$PORT}", ["A"]),
        ("environment: ['A=${EMPTY}', PORT, UNSET, 'P=${COMPOSE_PROJECT_NAME}']", ["A", "PORT"]),
        ("environment: {A: '${UNSET:-${PORT}}'}, env_file: web.env", ["A", "MAIL"]),
        ("environment: {MAIL: mine}, env_file: web.env", []),
        ("extends: base", ["A"]),
    ])
    func onlyTheirVariablesAreFromOutside(keys: String, names: [String]) throws {
        let converted = try Converted(
            web: keys, "  base: {image: a, environment: {A: $PORT}}", files: files)
        #expect(try converted.unit().outsideVariables == Set(names))
    }

    @Test func soAreThoseOfARun() throws {
        var run = ComposeRun("web")
        run.environment = ["TOKEN=planted"]
        let project = try Converted(web: "environment: {A: $PORT, B: b}", files: files).project
        let unit = try project.convert(run, .init())
        #expect(unit.outsideVariables == ["A", "TOKEN"] && unit.variables == ["A", "B", "TOKEN"])
    }

    @Test(arguments: [
        ("command: 'serve --password $DB_PASSWORD'", "'command' has the value of DB_PASSWORD"),
        ("healthcheck: {test: 'ping $URL'}", "'healthcheck' has the value of URL"),
        ("labels: ['a=${DB_PASSWORD}']", "'labels' has the value of DB_PASSWORD"),
        ("post_start: [{command: a, environment: {A: $URL}}]", "'post_start' has the value of URL"),
        ("configs: [text]", "'configs' has the value of DB_PASSWORD"),
        ("command: 'serve $PORT $$DB_PASSWORD', environment: {A: $DB_PASSWORD}", nil),
    ])
    func aPasswordElsewhereGetsAWarning(keys: String, warning: String?) throws {
        let project = try Converted(
            web: keys, "configs: {text: {content: 'p=$DB_PASSWORD'}}", files: files
        ).project
        let warnings = project.exposedPasswords.map(\.text)
        #expect(warnings.count == (warning == nil ? 0 : 1))
        #expect(warnings.allSatisfy { $0.contains(warning ?? "") && !$0.contains("planted") })
    }
}
