import Compose
import Testing
import UnitFiles

/// A project in memory and its units.
struct Converted {
    let project: ComposeProject
    let conversion: ComposeConversion

    init(
        _ yaml: String, files: [String: String] = [:], request: ComposeRequest = ComposeRequest(),
        inputs: ComposeConversion.Inputs = ComposeConversion.Inputs(),
        in directory: String = "/home/me/shop"
    ) throws(ComposeError) {
        let all = files.merging(["compose.yaml": yaml]) { $1 }.mapValues { Array($0.utf8) }
        project = try ComposeProject.load(request, from: .memory(all, in: directory))
        conversion = try project.convert(inputs)
    }

    /// The service `web` with these keys, in flow style on line 2. `rest` follows from line 3 on.
    init(
        web keys: String, _ rest: String = "", files: [String: String] = [:],
        inputs: ComposeConversion.Inputs = ComposeConversion.Inputs()
    ) throws(ComposeError) {
        try self.init(
            "services:\n  web: {image: web, \(keys)}\n\(rest)", files: files, inputs: inputs)
    }

    func unit(_ service: String = "web") throws -> ComposeConversion.Unit {
        try #require(conversion.units.first { $0.service == service })
    }

    var messages: String {
        (project.warnings + conversion.warnings + conversion.notices).map(\.description).joined(
            separator: "\n")
    }

    /// `lines` are separated by " | ". The unit has each, but no line that starts like one after a "!".
    func expect(
        _ lines: String, of service: String = "web", at location: SourceLocation = #_sourceLocation
    ) throws {
        let text = try unit(service).text
        for line in lines.split(separator: " | ") {
            let isMet =
                line.hasPrefix("!")
                ? !text.contains("\n\(line.dropFirst())") : text.contains("\n\(line)\n")
            #expect(isMet, "\(line) in:\n\(text)", sourceLocation: location)
        }
    }

    func mounts(of service: String = "web") throws -> [FileMount] {
        try FileMount.all(in: UnitFile(unit(service).text))
    }
}

/// The message with which `body` fails.
func refusal(_ body: () throws -> Converted) -> String {
    do {
        return "converted: \(try body().conversion.units.map(\.text))"
    } catch {
        return "\(error)"
    }
}
