import Foundation
import Testing

/// Every link of a page, and every page that another file names, leads somewhere.
enum LinkRule {
    static func violations(_ pages: [SourceFile], exists: (String) -> Bool) -> [String] {
        let anchors = Dictionary(uniqueKeysWithValues: pages.map { ($0.path, self.anchors($0)) })
        return pages.flatMap { page in
            links(page).compactMap { link in
                guard exists(link.path) else {
                    return page.violation(link.line, "'\(link.path)' does not exist")
                }
                guard let anchor = link.anchor, anchors[link.path]?.contains(anchor) != true
                else { return nil }
                return page.violation(link.line, "'\(link.path)' has no heading '\(anchor)'")
            }
        }
    }

    static func mentionViolations(_ files: [SourceFile], exists: (String) -> Bool) -> [String] {
        files.flatMap { file in
            file.lines(of: file.text, with: "docs/").flatMap { line in
                line.text.matches(of: /(?:^|[^\w\/]|\.\.\/)(docs\/[\w\/-]+\.md)/)
                    .filter { !exists(String($0.1)) }
                    .map { file.violation(line.number, "'\($0.1)' does not exist") }
            }
        }
    }

    /// The links within the repository. Their paths begin at its top.
    static func links(_ page: SourceFile) -> [(line: Int, path: String, anchor: String?)] {
        prose(page).filter { $0.text.has("](") }.flatMap { line in
            let outsideCode = line.text.split(separator: "`", omittingEmptySubsequences: false)
                .enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element).joined()
            return outsideCode.components(separatedBy: "](").dropFirst()
                .map { $0.prefix { $0 != ")" }.components(separatedBy: "#") }
                .filter { !$0[0].contains(":") }
                .map { (line.number, resolve($0[0], from: page.path), $0.dropFirst().first) }
        }
    }

    private static func resolve(_ link: String, from page: String) -> String {
        guard !link.isEmpty else { return page }
        var parts = page.split(separator: "/").dropLast()
        for part in link.split(separator: "/") {
            if part == "..", !parts.isEmpty { parts.removeLast() } else { parts.append(part) }
        }
        return parts.joined(separator: "/")
    }

    /// A heading's anchor has its letters, digits, dashes and underscores, and a dash for a space.
    private static func anchors(_ page: SourceFile) -> Set<String> {
        Set(
            prose(page).filter { $0.text.hasPrefix("#") }.map { heading in
                let title = heading.text.drop { $0 == "#" }.dropFirst().lowercased()
                let kept = title.filter { $0.isLetter || $0.isNumber || "-_ ".contains($0) }
                return kept.replacing(" ", with: "-")
            })
    }

    /// The lines outside fenced blocks.
    private static func prose(_ page: SourceFile) -> [(number: Int, text: String)] {
        var isFenced = false
        return page.text.components(separatedBy: "\n").enumerated().compactMap { index, line in
            if line.drop(while: { $0 == " " }).hasPrefix("```") { isFenced.toggle() }
            return isFenced ? nil : (index + 1, line)
        }
    }
}

@Suite struct Manual {
    static let pages = Tree.files(
        "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs", "Tests/Cases"
    ).filter { $0.path.hasSuffix(".md") }

    @Test func noLinkIsBroken() {
        #expect(LinkRule.violations(Self.pages, exists: Self.exists) == [])
    }

    @Test func everyPageThatIsNamedExists() {
        let files = Tree.sources + Tree.tests + Tree.files("proto", "services", "compose", ".ci")
        let ours = files.filter { $0.path != "Tests/HouseTests/Manual.swift" }
        #expect(LinkRule.mentionViolations(ours, exists: Self.exists) == [])
    }

    @Test func everyPageForUsersIsTwoLinksFromTheReadme() {
        func linked(from paths: Set<String>) -> Set<String> {
            Set(Self.pages.filter { paths.contains($0.path) }.flatMap(LinkRule.links).map(\.path))
        }
        let first = linked(from: ["README.md"])
        let wanted = Self.pages.map(\.path).filter {
            $0.hasPrefix("docs/") && !$0.hasPrefix("docs/development/")
        }
        #expect(Set(wanted).subtracting(first).subtracting(linked(from: first)) == [])
    }

    @Test func theGuidesKeepTheirBudget() {
        let guides = Self.pages.filter { $0.path == "docs/" + $0.name }
        let words = guides.map { $0.text.utf8.split { $0 == 32 || $0 == 10 }.count }.reduce(0, +)
        #expect((1...25_000).contains(words))
    }

    @Test func theRuleFindsBrokenLinks() {
        let guide = SourceFile(
            path: "docs/a.md",
            text: """
                # `up` does not finish, at all
                [a](#up-does-not-finish-at-all) [b](reference/b.md#rules) [`c`](https://c.example/)
                `[code](nowhere.md)` [d](gone.md) [e](reference/b.md#comment)
                """)
        let rules = SourceFile(
            path: "docs/reference/b.md", text: "## Rules\n```\n# comment\n```\n[a](../a.md#gone)")
        let exists = { (path: String) in [guide.path, rules.path].contains(path) }
        #expect(
            LinkRule.violations([guide, rules], exists: exists) == [
                "docs/a.md:3: 'docs/gone.md' does not exist",
                "docs/a.md:3: 'docs/reference/b.md' has no heading 'comment'",
                "docs/reference/b.md:5: 'docs/a.md' has no heading 'gone'",
            ])
        let unit = SourceFile(path: "a.service", text: "# See docs/a.md and docs/gone.md.")
        #expect(
            LinkRule.mentionViolations([unit], exists: exists)
                == ["a.service:1: 'docs/gone.md' does not exist"])
    }

    private static func exists(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: Tree.top.appending(path: path).path)
    }
}
