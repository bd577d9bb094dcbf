internal import Base

// A checkpoint that found no disk space.
//
// An event holds the version that it replaced, so a deletion normally writes every deleted value
// once more. If that does not fit, the next attempt includes all that was applied since. Once that
// includes a compaction, the attempt omits what was compacted, and so needs little space.
//
// It is one transaction without pauses, because the engine reuses pages only between two pauses.
extension Checkpoint {
    /// Writes the keys and events that outlive the compaction. All events that the tables have are
    /// compacted, and the caller removes them.
    func writeUncompacted(into tables: some WritableTables) {
        tables.delete(.history, from: Bytes(), to: nil)
        var replaced = [RecordLocation](repeating: .none, count: overlay.versions.keys.count)
        var tombstones: [UInt32] = []
        overlay.handfuls { numbers in
            for index in numbers.indices {
                let number = numbers[index]
                let version = overlay.versions[number]
                let location = tables.locate(overlay.versions.key(of: number))
                detach(location, in: tables)
                replaced[keyNumber(of: number)] = location
                guard !version.isLive else {
                    write(number, into: tables)
                    continue
                }
                tables.delete(.current, overlay.versions.key(of: number))
                if version.facts.mod >= meta.compacted { tombstones.append(number) }
            }
        }
        // Written afterwards, they fill a few new pages, and not a copy of each old one.
        for number in tombstones { write(number, into: tables) }
        writeUncompactedEvents(replaced, into: tables)
    }

    private func writeUncompactedEvents(
        _ replaced: [RecordLocation], into tables: some WritableTables
    ) {
        let next = successors()
        var event: [UInt8] = []
        var historyIndex = HistoryIndexWriter()
        let first = UInt32(overlay.versions.first(from: meta.compacted))
        for number in first..<UInt32(overlay.versions.count) {
            let version = overlay.versions[number]
            let key = overlay.versions.key(of: number)
            Layout.Event.encode(version.kind, key, next: next[Int(number)], into: &event)
            let isLater = version.facts.mod > meta.compacted
            if version.previous == Version.none {
                if isLater { tables.visit(replaced[Int(version.key)]) { event.append($0) } }
            } else if isLater || version.previous >= first {
                append(version.previous, to: &event)
            }
            historyIndex.put(event: event.span, at: Layout.Header(version).order, into: tables)
        }
        historyIndex.flush(to: tables)
    }
}

extension Overlay {
    /// Appends all versions of a later overlay.
    mutating func append(_ later: Overlay) {
        for number in 0..<UInt32(later.versions.count) {
            let key = later.versions.key(of: number)
            write(
                Write(repeating: later.versions[number]), key: key,
                value: later.versions.value(of: number), at: find(key))
        }
    }
}
