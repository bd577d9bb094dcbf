import Testing
import Wire

@testable import VolumeFiles

/// These need a file system with birth times.
struct CensusTests {
    /// Waits for the clock of the file system to advance.
    private static let tick =
        "tick() { touch ../t; until touch ../u; [ ../u -nt ../t ]; do :; done; }; cd db; tick; "

    private func beginsAgain(_ volume: TestVolume, after steps: [String]) throws -> Bool {
        let census = Census(try volume.store(copy: 1).places[0])
        _ = try census.take()
        for step in steps {
            try volume.sh(CensusTests.tick + step)
            _ = try census.take()
        }
        return census.freshStart != nil
    }

    @Test(arguments: [
        ("echo 1 >a", ["rm a"]),
        ("echo 1 >a", ["rm a", "echo 2 >t; mv t a"]),
        ("echo 1 >a", ["rm a; echo 2 >a; tick; echo 3 >>a"]),
        ("echo 1 >a", ["rm a; echo 2 >b"]),
        ("echo 1 >a", ["cd ..; rm -r db; mkdir db; echo 2 >db/a"]),
        ("echo 1 >a; echo 1 >.martlet-sent", ["rm a"]),
        ("mkdir d; echo 1 >d/a", ["rm -r d; mkdir d; echo 1 >d/a"]),
        ("seq 99 | split -l 1", ["rm x*; seq 99 | split -l 1"]),
    ])
    func aLossIsNoticed(_ before: String, _ steps: [String]) throws {
        #expect(try beginsAgain(TestVolume(before), after: steps))
    }

    @Test(arguments: [
        ("", ["echo 1 >a", ": >a", "mv a b"]),
        ("touch lock", ["rm lock"]),
        (
            "echo 1 >a",
            ["echo 2 >t; mv t a; echo 3 >t; mv t a", "echo 4 >t; tick; mv t a; echo 5 >>a"]
        ),
        ("mkdir d; echo 1 | tee d/list d/1", ["echo 2 | tee d/t d/2; mv d/t d/list; rm d/1"]),
        ("echo 1 >a; seq 99 | split -l 1", ["rm x*; seq 99 | split -l 1"]),
    ])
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

    @Test func aStoredCensusOpens() throws {
        let volume = try TestVolume()
        try volume.sh(
            #"d=.martlet-copies/db/.census; mkdir -p $d; printf '\10\7\20\5\30\1\42\1a' >$d/census"#
        )
        #expect(try Census(volume.store(copy: 1).places[0]).take()?.lastIntact == 7)
    }
}
