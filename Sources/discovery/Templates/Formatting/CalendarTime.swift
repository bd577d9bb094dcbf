internal import Base

/// A time in calendar fields, formatted by the layouts of Go's `time` package.
struct CalendarTime {
    let year: Int
    let month: Int
    let day: Int
    let hour: Int
    let minute: Int
    let second: Int
    let nanosecond: Int
    let dayOfYear: Int
    let weekdayName: String
    private let time: LocalTime

    private static let months = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September",
        "October", "November", "December",
    ]
    /// From 1 January 1970.
    private static let weekdays = [
        "Thursday", "Friday", "Saturday", "Sunday", "Monday", "Tuesday", "Wednesday",
    ]

    init(_ time: LocalTime) {
        self.time = time
        let seconds = UInt64(max(0, Int(time.nanoseconds / 1_000_000_000) + time.offset))
        let fields = UTC.text(seconds: seconds).split { !$0.isNumber }.map { Int($0)! }
        (year, month, day) = (fields[0], fields[1], fields[2])
        (hour, minute, second) = (fields[3], fields[4], fields[5])
        nanosecond = Int(time.nanoseconds % 1_000_000_000)
        let monthLengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30]
        let isLeapYear = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        dayOfYear =
            monthLengths.prefix(month - 1).reduce(day, +) + (isLeapYear && month > 2 ? 1 : 0)
        weekdayName = CalendarTime.weekdays[Int(seconds / 86_400 % 7)]
    }

    var monthName: String { CalendarTime.months[month - 1] }

    /// Go's default format.
    var text: [UInt8] { formatted(Array("2006-01-02 15:04:05.999999999 -0700 MST".utf8)) }

    /// Replaces each element of Go's reference time, "Mon Jan 2 15:04:05 MST 2006", in `layout`.
    func formatted(_ layout: [UInt8]) -> [UInt8] {
        let elements = elements
        var (text, rest) = ([UInt8](), layout[...])
        while !rest.isEmpty {
            if let fraction = popFraction(&rest) {
                text += fraction
            } else if let element = elements.first(where: { CalendarTime.starts(rest, $0.layout) })
            {
                text += element.value.utf8
                rest.removeFirst(element.layout.utf8.count)
            } else {
                text.append(rest.removeFirst())
            }
        }
        return text
    }

    /// "Jan" and "Mon" are not elements in longer words, such as "Month".
    private static func starts(_ rest: ArraySlice<UInt8>, _ element: String) -> Bool {
        guard rest.starts(with: element.utf8) else { return false }
        guard element == "Jan" || element == "Mon", let next = rest.dropFirst(3).first else {
            return true
        }
        return !(0x61...0x7A).contains(next)
    }

    /// An element comes before those that are its prefixes.
    private var elements: [(layout: String, value: String)] {
        func two(_ number: Int) -> String { String(number, width: 2) }
        func spaced(_ number: Int, _ width: Int) -> String {
            String(repeating: " ", count: width - String(number).count) + String(number)
        }
        let hour12 = (hour + 11) % 12 + 1
        let names: [(String, String)] = [
            ("January", monthName), ("Jan", String(monthName.prefix(3))), ("Monday", weekdayName),
            ("Mon", String(weekdayName.prefix(3))), ("MST", time.zone),
            ("PM", hour < 12 ? "AM" : "PM"), ("pm", hour < 12 ? "am" : "pm"),
        ]
        let numbers: [(String, String)] = [
            ("2006", String(year)), ("_2006", "_\(year)"), ("002", String(dayOfYear, width: 3)),
            ("__2", spaced(dayOfYear, 3)), ("_2", spaced(day, 2)), ("01", two(month)),
            ("02", two(day)), ("03", two(hour12)), ("04", two(minute)), ("05", two(second)),
            ("06", two(year % 100)), ("15", two(hour)), ("1", String(month)), ("2", String(day)),
            ("3", String(hour12)), ("4", String(minute)), ("5", String(second)),
        ]
        return names + numbers + zoneElements
    }

    private var zoneElements: [(String, String)] {
        let size = abs(time.offset)
        let fields = [size / 3_600, size / 60 % 60, size % 60].map { String($0, width: 2) }
        let forms = [(3, ""), (3, ":"), (2, ""), (2, ":"), (1, "")]
        return forms.flatMap { count, separator -> [(String, String)] in
            let layout = ["07", "00", "00"].prefix(count).joined(separator: separator)
            let value =
                (time.offset < 0 ? "-" : "+") + fields.prefix(count).joined(separator: separator)
            return [("-" + layout, value), ("Z" + layout, time.offset == 0 ? "Z" : value)]
        }
    }

    /// ".000" has a fixed number of digits, and ".999" omits trailing zeros.
    private func popFraction(_ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        guard let mark = rest.first, ".,".utf8.contains(mark) else { return nil }
        let pattern = rest.dropFirst().prefix(while: \.isDigit)
        guard let digit = pattern.first, "09".utf8.contains(digit),
            pattern.allSatisfy({ $0 == digit })
        else { return nil }
        rest.removeFirst(1 + pattern.count)
        var digits = Array(String(nanosecond, width: 9).utf8.prefix(pattern.count))
        while digit != 0x30, digits.last == 0x30 { digits.removeLast() }
        return digits.isEmpty ? [] : [mark] + digits
    }
}
