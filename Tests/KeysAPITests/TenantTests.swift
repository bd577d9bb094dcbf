import Base
import KeysAPI
import Testing
import Wire

@Suite struct TenantTests {
    private static func plan(_ method: String, _ path: String) -> KeysPlan {
        KeysPlan(
            KeysRequest(
                method: method, target: "/v2/keys\(path)",
                contentType: "application/x-www-form-urlencoded", body: Array("value=1".utf8)),
            cluster: 1, wallClock: .zero)
    }

    /// The path that the tree is asked for; nil when it is not asked.
    private static func path(
        _ tenant: Tenant, _ method: String, _ path: String
    ) -> String? {
        switch tenant.bound(plan(method, path), cluster: 1) {
        case .ask(let ask, _): String(decoding: ask.path, as: UTF8.self)
        case .watch(let watch, _): String(decoding: watch.path, as: UTF8.self)
        case .answer(let answer):
            answer.status == 401 ? nil : "status \(answer.status)"
        }
    }

    @Test func hisRootIsAllThereIs() throws {
        let tenant = try Tenant("web", root: "/apps/web/")
        #expect(Self.path(tenant, "GET", "/port") == "/apps/web/port")
        #expect(Self.path(tenant, "GET", "/?wait=true&recursive=true") == "/apps/web")
        #expect(Self.path(tenant, "PUT", "//a/") == "/apps/web/a")
        let plain = try Tenant("all")
        #expect(plain.isUnbound && !tenant.isUnbound)
        #expect(Self.path(plain, "GET", "/port") == "/port")
        #expect(Self.path(plain, "DELETE", "/") == "/")
    }

    @Test func onlyWhatIsNamedIsOpen() throws {
        let tenant = try Tenant("web", root: "/w", read: ["/config"], write: ["/state"])
        #expect(Self.path(tenant, "GET", "/config/a") == "/w/config/a")
        #expect(Self.path(tenant, "GET", "/state") == "/w/state")
        #expect(Self.path(tenant, "PUT", "/state/a") == "/w/state/a")
        for (method, path) in [
            ("PUT", "/config"), ("GET", "/"), ("GET", "/configs"), ("GET", "/other?wait=true"),
            ("DELETE", "/"), ("POST", "/config/a"),
        ] { #expect(Self.path(tenant, method, path) == nil, "\(method) \(path)") }
    }

    @Test func answersNameNothingOutside() throws {
        let tenant = try Tenant("web", root: "/apps/web")
        func node(_ key: String) -> TreeNode { TreeNode(key: Array(key.utf8)) }
        let seen = tenant.seen(
            TreeResponse(
                node: node("/apps/web/a"), previous: node("/apps"), nodes: [node("/apps/web/a/b")],
                failure: TreeFailure(code: 100, cause: Array("/apps/web".utf8))))
        #expect(seen.node == node("/a") && seen.previous == node(""))
        #expect(seen.nodes == [node("/a/b")] && seen.failure?.cause == Array("/".utf8))
    }

    @Test func whatOthersWroteIsReadWithTheWholeTreeAlone() throws {
        for (tenant, reads) in [
            (try Tenant("a"), true), (try Tenant("b", root: "/apps"), false),
            (try Tenant("c", read: ["/config"]), false), (try Tenant("d", read: ["/"]), true),
            (try Tenant("e", write: ["/skydns"]), true),
        ] { #expect(tenant.reads("/skydns") == reads, "\(tenant.name)") }
    }

    @Test func heIsWrittenDownAndReadAgain() throws {
        for tenant in [
            try Tenant("web"), try Tenant("a b", root: "/é/x"),
            try Tenant("c", root: "/c", read: ["/", "/a b"], write: ["/d"]),
            try Tenant("d", write: ["/d"]), try Tenant("e", services: ["web", "Shop"]),
        ] { #expect(try Tenant(text: tenant.text) == tenant, "\(tenant.text)") }
    }

    @Test func nonsenseIsRefused() throws {
        for (root, words) in [
            ("apps", "invalid path"), ("/a/../b", "invalid path"), ("/a\nroot /", "invalid path"),
        ] {
            do throws(Tenant.Fault) {
                _ = try Tenant("web", root: root)
                Issue.record("'\(root)' was taken")
            } catch {
                #expect("\(error)".contains(words))
            }
        }
        #expect(throws: Tenant.Fault.badService("a b")) { try Tenant("web", services: ["a b"]) }
        #expect(throws: Tenant.Fault.tooLong(limit: KeysAPI.Limits.tenant)) {
            try Tenant(text: String(repeating: "x", count: KeysAPI.Limits.tenant + 1))
        }
        var generator = SeededGenerator(seed: 4, name: "tenants")
        let words = [
            "name ", "root ", "read ", "write ", "service ", "/a", "/..", "/", "\n", " ", "é", "x",
        ]
        for _ in 0..<20_000 {
            let text = (0..<generator.below(12)).map { _ in
                words[Int(generator.below(UInt64(words.count)))]
            }.joined()
            guard let tenant = try? Tenant(text: text) else { continue }
            #expect(try Tenant(text: tenant.text) == tenant, "\(text)")
        }
    }
}
