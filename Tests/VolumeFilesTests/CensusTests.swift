import Testing
import Wire

@testable import VolumeFiles

/// These need a file system with birth times.
struct CensusTests {
    /// Waits for the clock of the file system to advance.
    private static let tick =
        "tick() { touch ../t; until touch ../u; [ ../u -nt ../t ]; do :; done; }; cd db; tick; "

    private static let seed = "mkdir d; echo 1 | tee d/db d/page; touch -d @9 d/*"
    private static let largeSeed = "mkdir d; seq 999 | split -l 1 -a 3 - d/x; touch -d @9 d/*"

    private static func putBack(_ paths: String) -> String {
        "tick; cd ..; tar cf all.tar \(paths); rm -r \(paths); tar xf all.tar"
    }

    private func beginsAgain(_ volume: TestVolume, after steps: [String]) throws -> Bool {
        let census = Census(try volume.store(copy: 1).places[0])
        _ = try census.take()
        for step in steps {
            try volume.sh(CensusTests.tick + step)
            _ = try census.take()
        }
        return census.freshStart != nil
    }

    @Test(
        arguments: [
            ("echo 1 >a", ["rm a"]),
            ("echo 1 >a", ["rm a", "echo 2 >t; mv t a"]),
            ("echo 1 >a", ["rm a; echo 2 >a; tick; echo 3 >>a"]),
            ("echo 1 >a", ["rm a; echo 2 >b"]),
            ("echo 1 >a", ["cd ..; rm -r db; mkdir db; echo 2 >db/a"]),
            ("echo 1 >a; echo 1 >.martlet-sent", ["rm a"]),
            ("mkdir d; echo 1 >d/a", ["rm -r d; mkdir d; echo 1 >d/a"]),
            ("seq 99 | split -l 1", ["rm x*; seq 99 | split -l 1"]),
            ("seq 99 | split -l 1", [CensusTests.putBack("db .martlet-copies") + "; rm db/*"]),
            (
                "seq 99 | split -l 1",
                [CensusTests.putBack("db .martlet-copies") + "; seq 99 | (cd db; rm *; split -l 1)"]
            ),
            (
                "seq 99 | split -l 1",
                [CensusTests.putBack("db .martlet-copies"), "rm x*; seq 99 | split -l 1"]
            ),
            // An image's files come back with their times, and what was written does not.
            (CensusTests.seed + "; echo 2 >>d/db; echo 2 >d/log", ["rm -r d; " + CensusTests.seed]),
            (
                CensusTests.largeSeed + "; mkdir d/z; echo 2 >d/z/upload",
                ["rm -r d; " + CensusTests.largeSeed]
            ),
        ] as [(String, [String])])
    func aLossIsNoticed(_ before: String, _ steps: [String]) throws {
        #expect(try beginsAgain(TestVolume(before), after: steps))
    }

    @Test(
        arguments: [
            ("", ["echo 1 >a", ": >a", "mv a b"]),
            ("touch lock", ["rm lock"]),
            (
                "echo 1 >a",
                ["echo 2 >t; mv t a; echo 3 >t; mv t a", "echo 4 >t; tick; mv t a; echo 5 >>a"]
            ),
            ("mkdir d; echo 1 | tee d/list d/1", ["echo 2 | tee d/t d/2; mv d/t d/list; rm d/1"]),
            ("echo 1 >a; seq 99 | split -l 1", ["rm x*; seq 99 | split -l 1"]),
            ("echo 1 >a", ["echo 2 >>a; " + CensusTests.putBack("db .martlet-copies")]),
            ("echo 1 >a", ["echo 2 >>a; " + CensusTests.putBack("db")]),
            (
                "seq 999 | split -l 1 -a 3",
                [CensusTests.putBack("db .martlet-copies"), CensusTests.putBack("db"), ":"]
            ),
            (CensusTests.seed, [CensusTests.putBack("db")]),
        ] as [(String, [String])])
    func ordinaryWorkIsNoLoss(_ before: String, _ steps: [String]) throws {
        #expect(try !beginsAgain(TestVolume(before), after: steps))
    }

    @Test func aCopyThatIsInstalledIsNoLoss() throws {
        let volume = try TestVolume("echo 1 >a")
        let store = try volume.store(copy: 1, other: 2)
        _ = try beginsAgain(volume, after: [])
        try volume.copy(1)
        _ = try Census.forgetting(store.places, store.install)
        #expect(try !beginsAgain(volume, after: []))
    }

    @Test func aCensusWithoutWitnessesIsPutBackWithItsVolume() throws {
        let volume = try TestVolume("echo 1 >b")
        try volume.sh(
            #"d=.martlet-copies/db/.census; mkdir -p $d; printf '\10\7\20\5\30\1' >$d/census; "#
                + CensusTests.tick + CensusTests.putBack("db .martlet-copies"))
        #expect(try Census(volume.store(copy: 1).places[0]).take() == nil)
    }

    @Test func aStoredCensusOpens() throws {
        let volume = try TestVolume()
        try volume.sh(
            #"d=.martlet-copies/db/.census; mkdir -p $d; printf '\10\7\20\5\30\1\42\1a' >$d/census"#
        )
        #expect(try Census(volume.store(copy: 1).places[0]).take()?.lastIntact == 7)
    }
}
