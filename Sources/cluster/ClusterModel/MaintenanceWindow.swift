/// A weekly time in which a machine may reboot, such as "Mon-Fri 23:00 1h30m". Without days it is daily.
package struct MaintenanceWindow: Equatable, Sendable {
    private static let dayNames = [
        "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday",
    ]
    private static let (day, week) = (24 * 60, 7 * 24 * 60)

    /// The cluster's, unless its operator has chosen another.
    static let weekly = MaintenanceWindow("Sun 02:00 4h")!

    package let text: String
    /// In minutes; the starts count from Monday 00:00.
    private let starts: [Int]
    private let length: Int

    package init?(_ text: String) {
        let words = text.lowercased().split(whereSeparator: \.isWhitespace)
        guard (2...3).contains(words.count),
            let days = words.count == 2 ? Array(0..<7) : Self.days(words[0]),
            let time = Self.time(words[words.count - 2]),
            let length = Self.length(words[words.count - 1]), (1...Self.week).contains(length)
        else { return nil }
        self.text = text
        starts = days.map { $0 * Self.day + time }
        self.length = length
    }

    /// `localTime` is the seconds since 1970 plus the time zone's offset.
    package func contains(localTime: Int) -> Bool {
        // 1 January 1970 was a Thursday.
        let minute = localTime / 60 + 3 * Self.day
        return starts.contains { (minute - $0 + Self.week) % Self.week < length }
    }

    /// How often it has opened and closed again between these two local times.
    package func occurrences(from start: Int, to end: Int) -> Int {
        let (first, last) = (start / 60 + 3 * Self.day, end / 60 + 3 * Self.day - length)
        guard first <= last else { return 0 }
        let opened = { (start: Int, until: Int) in (until - start + Self.week) / Self.week }
        return Set(starts).reduce(0) { $0 + opened($1, last) - opened($1, first - 1) }
    }

    private static func days(_ list: Substring) -> [Int]? {
        var days: [Int] = []
        for item in list.split(separator: ",", omittingEmptySubsequences: false) {
            let ends = item.split(separator: "-", omittingEmptySubsequences: false).map { word in
                dayNames.firstIndex { word.count >= 3 && $0.hasPrefix(word) }
            }
            guard ends.count <= 2, let first = ends[0], let last = ends[ends.count - 1] else {
                return nil
            }
            days += (0...(last - first + 7) % 7).map { (first + $0) % 7 }
        }
        return days
    }

    private static func time(_ word: Substring) -> Int? {
        let numbers = word.split(separator: ":", omittingEmptySubsequences: false).map { UInt8($0) }
        guard numbers.count == 2, let hour = numbers[0], let minute = numbers[1], hour < 24,
            minute < 60
        else { return nil }
        return Int(hour) * 60 + Int(minute)
    }

    private static func length(_ word: Substring) -> Int? {
        var (rest, minutes) = (word, 0)
        for (unit, size) in [("h", 60), ("m", 1)] as [(Character, Int)] {
            guard let end = rest.firstIndex(of: unit) else { continue }
            guard let count = UInt16(rest[..<end]) else { return nil }
            minutes += Int(count) * size
            rest = rest[end...].dropFirst()
        }
        return rest.isEmpty ? minutes : nil
    }
}
