internal import Base

/// When something is due again and again, as people write it for systemd: "Mon..Fri 03:30", "*-*-01",
/// "hourly"; systemd.time(7), in UTC and whole seconds.
package struct Calendar: Equatable, Sendable {
    /// "5", "1..5", "0/15", "8..20/4".
    fileprivate struct Part: Equatable {
        var first: Int
        /// Nil: for as long as it goes.
        var last: Int?
        var step: Int

        func contains(_ value: Int) -> Bool {
            value >= first && value <= last ?? .max && (value - first) % step == 0
        }
    }

    /// Nil: any.
    private typealias Field = [Part]?

    /// Monday is 0; empty: any.
    private var weekdays: Set<Int> = []
    private var year: Field = nil
    private var month: Field = nil
    private var day: Field = nil
    /// Days count from the end of the month: 1 is the last.
    private var isFromEnd = false
    private var hours: [Int] = [0]
    private var minutes: [Int] = [0]
    private var seconds: [Int] = [0]

    private static let years = 1_970...2_199

    package init(_ text: String) throws(UnitFault) {
        guard text.utf8.count <= Limits.calendar else {
            throw UnitFault("a schedule must be at most \(Limits.calendar) bytes long")
        }
        var words = text.split(separator: " ", omittingEmptySubsequences: true).map(String.init)
        if words.count > 1, words.last == "UTC" { words.removeLast() }
        if words.count == 1, let long = Calendar.names[words[0].lowercased()] {
            words = long.split(separator: " ").map(String.init)
        }
        guard !words.isEmpty else { throw Calendar.fault(text) }
        if words[0].first?.isLetter == true { try read(weekdays: words.removeFirst(), text) }
        if let word = words.first, !word.contains(":") { try read(date: words.removeFirst(), text) }
        if let word = words.first { try read(time: word, text) }
        guard words.count <= 1 else { throw Calendar.fault(text) }
    }

    private static let names = [
        "minutely": "*:*", "hourly": "*:00", "daily": "*-*-*", "weekly": "Mon",
        "monthly": "*-*-01", "quarterly": "*-01,04,07,10-01", "semiannually": "*-01,07-01",
        "yearly": "*-01-01", "annually": "*-01-01",
    ]

    private static func fault(_ text: String) -> UnitFault {
        UnitFault(
            "invalid schedule '\(text)': expected a systemd.time(7) calendar event in UTC "
                + "and whole seconds, such as 'daily', 'Mon..Fri 03:30' or '*-*-01 *:0/15'")
    }

    // MARK: Reading

    private mutating func read(weekdays word: String, _ text: String) throws(UnitFault) {
        let list = word.hasSuffix(",") ? word.dropLast() : word[...]
        for part in list.split(separator: ",", omittingEmptySubsequences: false) {
            let ends = Calendar.halves(part, "..") ?? Calendar.halves(part, "-") ?? (part, part)
            guard let first = Calendar.weekday(ends.0), let last = Calendar.weekday(ends.1),
                first <= last
            else { throw Calendar.fault(text) }
            weekdays.formUnion(first...last)
        }
    }

    private static func weekday(_ word: Substring) -> Int? {
        let all = [
            "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday",
        ]
        let word = word.lowercased()
        return all.firstIndex { $0 == word || $0.prefix(3) == word }
    }

    /// "2026-12-24", "12-24", "*-*-01", and with the last days of a month "*-02~01".
    private mutating func read(date word: String, _ text: String) throws(UnitFault) {
        isFromEnd = word.contains("~")
        let fields = word.split(omittingEmptySubsequences: false) { $0 == "-" || $0 == "~" }
        guard (2...3).contains(fields.count), word.count(where: { $0 == "~" }) <= 1,
            !isFromEnd || word.split(separator: "~").last == fields.last
        else { throw Calendar.fault(text) }
        day = try Calendar.read(fields.last!, isFromEnd ? 1...28 : 1...31, text)
        month = try Calendar.read(fields[fields.count - 2], 1...12, text)
        guard fields.count == 3 else { return }
        year = try Calendar.read(fields[0], Calendar.years, text) { value in
            value < 70 ? value + 2_000 : value < 100 ? value + 1_900 : value
        }
    }

    private mutating func read(time word: String, _ text: String) throws(UnitFault) {
        let fields = word.split(separator: ":", omittingEmptySubsequences: false)
        guard (2...3).contains(fields.count) else { throw Calendar.fault(text) }
        hours = Calendar.all(try Calendar.read(fields[0], 0...23, text), 0...23)
        minutes = Calendar.all(try Calendar.read(fields[1], 0...59, text), 0...59)
        guard fields.count == 3 else { return }
        seconds = Calendar.all(try Calendar.read(fields[2], 0...59, text), 0...59)
    }

    private static func read(
        _ word: Substring, _ range: ClosedRange<Int>, _ text: String,
        _ whole: (Int) -> Int = { $0 }
    ) throws(UnitFault) -> Field {
        if word == "*" { return nil }
        var parts: [Part] = []
        for part in word.split(separator: ",", omittingEmptySubsequences: false) {
            let steps = halves(part, "/")
            let ends = halves(steps?.0 ?? part, "..")
            guard let first = number(ends?.0 ?? steps?.0 ?? part).map(whole),
                let last = ends.map({ number($0.1).map(whole) }) ?? first,
                let step = steps.map({ number($0.1) }) ?? 1,
                range.contains(first), range.contains(last), first <= last, step > 0
            else { throw fault(text) }
            let isOpen = steps != nil && ends == nil
            parts.append(Part(first: first, last: isOpen ? nil : last, step: step))
        }
        return parts
    }

    private static func halves(
        _ text: Substring, _ separator: String
    ) -> (Substring, Substring)? {
        guard let place = text.firstRange(of: separator) else { return nil }
        return (text[..<place.lowerBound], text[place.upperBound...])
    }

    private static func number(_ word: Substring) -> Int? {
        word.utf8.allSatisfy { (0x30...0x39).contains($0) } && word.utf8.count <= 9
            ? Int(word) : nil
    }

    private static func all(_ field: Field, _ range: ClosedRange<Int>) -> [Int] {
        range.filter { field.matches($0) }
    }

    // MARK: The next time

    /// The first time later than `time`, both in seconds since 1970; nil: never again.
    package func next(after time: UInt64) -> UInt64? {
        // "2026-03-04T05:06:07Z"
        let today = UTC.text(seconds: time).prefix { $0 != "T" }.split(separator: "-")
            .compactMap { Int($0) }
        var (year, month, day) = (today[0], today[1], today[2])
        var days = Int(time / 86_400)
        var from = Int(time % 86_400)
        while year <= Calendar.years.upperBound {
            let length = Calendar.length(year, month)
            if !self.year.matches(year) || !self.month.matches(month) {
                days += length + 1 - day
                day = length + 1
            } else {
                if matches(days, day, length), let second = second(after: from) {
                    return UInt64(days * 86_400 + second)
                }
                days += 1
                day += 1
            }
            from = -1
            guard day > length else { continue }
            (year, month, day) = month == 12 ? (year + 1, 1, 1) : (year, month + 1, 1)
        }
        return nil
    }

    private static func length(_ year: Int, _ month: Int) -> Int {
        let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        return month == 2 ? (isLeap ? 29 : 28) : [4, 6, 9, 11].contains(month) ? 30 : 31
    }

    /// A day of a month that suits; `days` counts from 1 January 1970, which was a Thursday.
    private func matches(_ days: Int, _ day: Int, _ length: Int) -> Bool {
        guard weekdays.isEmpty || weekdays.contains((days + 3) % 7) else { return false }
        return isFromEnd ? matches(fromEnd: day, length) : self.day.matches(day)
    }

    /// "~3" is the last but two; "~7/1" that one and all after it.
    private func matches(fromEnd day: Int, _ length: Int) -> Bool {
        guard let parts = self.day else { return true }
        return parts.contains { part in
            let first = length + 1 - (part.last ?? part.first)
            let last = part.last == nil ? length : length + 1 - part.first
            return day >= first && day <= last && (day - first) % part.step == 0
        }
    }

    private func second(after second: Int) -> Int? {
        for hour in hours where hour * 3_600 + 3_599 > second {
            for minute in minutes where hour * 3_600 + minute * 60 + 59 > second {
                for one in seconds where hour * 3_600 + minute * 60 + one > second {
                    return hour * 3_600 + minute * 60 + one
                }
            }
        }
        return nil
    }
}

extension [Calendar.Part]? {
    fileprivate func matches(_ value: Int) -> Bool {
        self?.contains { $0.contains(value) } ?? true
    }
}
