import Testing
import UnitFiles
import Volumes
import Wire

@testable import VolumeFiles

extension TestVolume {
    /// Deploys the folder "local" to "db", as `martlet compose up` does.
    @discardableResult
    fileprivate func up(_ choice: MountMerge.Choice = .keep) throws -> MountMerge {
        let (tree, volume) = (
            MountTree(root + "/local"), try MountVolume(root + "/db", isFile: false)
        )
        let merge = try volume.merge(tree.list(), sent: volume.sent)
        let edits = merge.accepted(choice)
        try volume.change(edits.map(\.present), to: edits.map(\.local), reader: tree.reader)
        try volume.record(sent: tree.list())
        return merge
    }

    fileprivate static func deployed(_ script: String) throws -> TestVolume {
        let volume = try TestVolume("mkdir ../local; cd ../local; " + script)
        try volume.up()
        return volume
    }

    /// Starts a unit whose attached files the script makes at `link`.
    fileprivate func start(
        _ link: String, _ script: String, _ kind: UnitVolume.Kind = .stateDirectory,
        merges: Bool = false
    )
        throws
    {
        try sh(script)
        let mount = RelativeMount(
            UnitVolume(kind, "shop.a"), at: "/a", .owner, mountPoints: ["x/y"])
        try MountCopies(root: root).mount(
            mount, for: .init(unit: link, link: "\(root)/\(link)"), merges: merges
        ) {
            _ in
        }
    }

    /// Returns the units that have to restart.
    @discardableResult
    fileprivate func check(after script: String) throws -> [String] {
        try sh(script)
        var stale: [String] = []
        let failures = try MountCopies(root: root).check { stale.append($1.unit) }
        #expect(failures == [])
        return stale
    }
}

@Suite struct MountTests {
    @Test func editsArriveAndWritesStay() throws {
        let volume = try TestVolume.deployed("echo 1 >a; echo 1 >b")
        try volume.sh(
            "echo theirs >db/b; echo new >db/c; cd local; echo 2 >a; mkdir d; ln -s ../a d/e")
        #expect(try volume.up().obviousChoice == .keep)
        #expect(try volume.sh("cd db; cat a b c d/e") == "2 theirs new 2")
        #expect(try volume.up().edits.isEmpty)
    }

    @Test(arguments: [(MountMerge.Choice.keep, "theirs 2 b own"), (.replace, "ours 2 own")])
    func conflictsAndDeletionsNeedAChoice(choice: MountMerge.Choice, result: String) throws {
        let volume = try TestVolume.deployed("mkdir d; echo 1 | tee a c d/b")
        try volume.sh("echo theirs | tee db/a db/d/own; cd local; echo ours >a; echo 2 >c; rm -r d")
        let merge = try volume.up(choice)
        #expect(merge.obviousChoice == nil && merge.conflicts == ["a"])
        #expect(merge.deletions == ["d", "d/b"])
        #expect(try volume.sh("cd db; cat a c; ls d") == result)
    }

    @Test(arguments: MountMerge.Choice.allCases)
    func twoDatabasesAreNeverMixed(choice: MountMerge.Choice) throws {
        let volume = try TestVolume.deployed(#"printf '1\0' | tee control table; echo 1 >conf"#)
        try volume.sh(#"printf 'live\0' >db/control"#)
        #expect(try volume.up(choice).edits.isEmpty)
        try volume.sh(#"cd local; printf 'test\0' | tee control table wal; echo 2 | tee conf pid"#)
        let merge = try volume.up(choice)
        #expect(merge.obviousChoice == nil && !merge.mayReplace)
        #expect(try volume.sh(#"cat db/* | tr '\0' '\n'"#) == "2 live 1")
    }

    @Test func aDatabaseOfAnEarlierReleaseIsKeptWithoutAQuestion() throws {
        let volume = try TestVolume(
            #"printf 'live\0' >a; mkdir ../local; cd ../local; printf '\0' | tee a b"#)
        let merge = try volume.up()
        #expect(merge.obviousChoice == .keep && merge.accepted(.keep).isEmpty)
    }

    @Test func anOpenDatabaseCountsAsChanged() throws {
        let volume = try TestVolume.deployed(#"printf '1\0' >a"#)
        let holder = try Tool(["sh", "-c", "exec 3>>\(volume.root)/db/a; echo; cat"])
        defer { _ = holder.wait() }
        _ = try holder.output?.read(upTo: 1)
        try volume.sh(#"printf '2\0' >local/a"#)
        #expect(try volume.up().conflicts == ["a"])
    }

    @Test func aJournalIsNotPutBesideALiveDatabase() throws {
        let volume = try TestVolume.deployed(#"printf '1\0' >a.db"#)
        try volume.sh(#"printf '2\0' | tee db/a.db local/a.db-wal"#)
        #expect(try volume.up(.replace).conflicts == ["a.db-wal"])
        #expect(try volume.sh("ls db") == "a.db")
    }

    @Test func aRollbackTakesAConfigurationBack() throws {
        let volume = try TestVolume.deployed("echo bad | tee a b")
        try volume.sh("echo written >db/b; mkdir old; echo good | tee old/a old/b")
        try MountVolume(volume.root + "/db", isFile: false).follow(MountTree(volume.root + "/old"))
        #expect(try volume.sh("cat db/a db/b") == "good written")
        #expect(try volume.up().accepted(.keep).map(\.local.path) == ["a"])
    }

    @Test func aLinkInTheVolumeIsNotFollowed() throws {
        let volume = try TestVolume.deployed("mkdir d; echo 1 >d/a")
        try volume.sh("mv db/d outside; ln -s ../outside db/d; echo 2 >local/d/a")
        #expect(failure { try volume.up(.replace) }.hasPrefix("cannot write 'd/a'"))
        #expect(try volume.sh("cat outside/a") == "1")
    }

    @Test func theStoredListStaysReadable() throws {
        let volume = try TestVolume(#"printf '\n\016\n\001a\022\tdirectory' >.martlet-sent"#)
        let sent = try MountVolume(volume.root + "/db", isFile: false).sent
        #expect(sent == [MountEntry(path: "a", content: "directory")])
    }

    @Test func whatIsOnlyReadLeavesNothing() throws {
        let machine = try TestVolume()
        try machine.start("web", "mkdir web; echo 1 >web/a", .podman)
        try machine.check(after: "touch web/a; chmod 600 web/a; mkdir -p web/x/y")
        #expect(!MountCopies(root: machine.root).isEmpty)
        try machine.check(after: "rm web")
        #expect(MountCopies(root: machine.root).isEmpty)
        #expect(try machine.sh("ls containers/storage/volumes") == "")
    }

    @Test func aWriteJustBeforeACrashIsKept() throws {
        let machine = try TestVolume()
        try machine.start("web", "echo 1 >web")
        try machine.start("web", "echo 2 >web; rm web; echo edited >web")
        #expect(try machine.sh("cat web shop.a/data") == "2 2")
    }

    @Test func bothVersionsOfAnUpdateKeepTheirWrites() throws {
        let machine = try TestVolume()
        try machine.start("old", "echo 1 >old")
        try machine.start("new", "echo 2 >new")
        try machine.check(after: "echo first >old")
        #expect(try machine.check(after: "echo second >new") == ["new"])
        try machine.start("new", "rm new; echo 2 >new")
        #expect(
            try machine.sh("cat new containers/*/*/shop.a.unmerged-writes.*/_data/data")
                == "first second")
    }

    @Test func aPlainUnitBringsItsEditsAndUndoesNoWrite() throws {
        let machine = try TestVolume()
        func start(_ script: String) throws {
            try machine.start(
                "web", "rm -f web; mkdir web; cd web; " + script, .podman, merges: true)
        }
        try start("echo 1 | tee a b gone")
        try machine.check(after: "echo written >web/a")
        try start("echo 1 >a; echo 2 | tee b new")
        #expect(try machine.sh("cat web/*; ls containers/*/volumes") == "written 2 2 shop.a")
        try start("echo 3 | tee a b new")
        #expect(try machine.sh("cat web/* containers/*/*/*-edits.*/_data/a") == "written 3 3 3")
        try machine.sh("rm -r containers/*/*/*-edits.*")
        try start("echo 3 | tee a b new")
        #expect(try machine.sh("ls containers/*/volumes") == "shop.a")
    }

    @Test func aDatabaseWithAJournalCountsAsChanged() throws {
        let volume = try TestVolume.deployed(#"printf '1\0' | tee a.db logo"#)
        try volume.sh(#"printf '2\0' | tee db/a.db-wal local/a.db local/logo"#)
        #expect(try volume.up().conflicts == ["a.db"])
    }

    @Test func aUserIsLookedUpInTheImage() {
        let users = ["", "0:5", "7", "7:8", "app", "other"].map { text in
            ContainerUser(text) { "apple:x:1:1\napp:x:33:34:::\n" }.map { [$0.id, $0.group] } ?? []
        }
        #expect(users == [[], [], [7, nil], [7, 8], [33, 34], []])
    }
}
