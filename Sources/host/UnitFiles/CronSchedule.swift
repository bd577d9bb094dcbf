/// When a job begins: cron's five fields, and systemd's calendar; crontab(5), systemd.time(7).
package struct CronSchedule: Equatable {
    /// A value, a range, or either with a step; nothing means every one.
    struct Item: Equatable {
        var from: Int
        var to: Int?
        var step: Int?
    }

    private struct Field {
        var range: ClosedRange<Int>
        var names: [String] = []
    }

    /// Minutes, hours, days of the month, months, days of the week.
    private(set) var fields: [[Item]] = []

    private static let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]
    private static let kinds = [
        Field(range: 0...59), Field(range: 0...23), Field(range: 1...31),
        Field(range: 1...12, names: months),
        Field(range: 0...7, names: days),
    ]
    private static let macros = [
        "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *",
        "@weekly": "0 0 * * 0",
        "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
    ]

    /// Nil for what is no schedule, and for one with days of the month and of the week: cron takes either, and
    /// systemd both at once.
    package init?(cron text: String) {
        let words = (CronSchedule.macros[text] ?? text).split(separator: " ")
        guard words.count == 5 else { return nil }
        for (word, kind) in zip(words, CronSchedule.kinds) {
            guard let items = CronSchedule.items(word, kind) else { return nil }
            fields.append(items)
        }
        guard fields[2].isEmpty || fields[4].isEmpty else { return nil }
        // Sunday has two numbers, and no range of systemd begins with it.
        guard !fields[4].contains(where: { $0.step != nil || $0.to == 7 }) else { return nil }
        fields[4] = fields[4].flatMap { item -> [Item] in
            guard item.from == 0, let to = item.to else {
                return [Item(from: item.from % 7, to: item.to)]
            }
            return [Item(from: 0)] + (to > 0 ? [Item(from: 1, to: to)] : [])
        }
    }

    private static func items(_ word: Substring, _ kind: Field) -> [Item]? {
        if word == "*" { return [] }
        var items: [Item] = []
        for part in word.split(separator: ",", omittingEmptySubsequences: false) {
            let halves = part.split(separator: "/", omittingEmptySubsequences: false)
            guard let first = halves.first, halves.count <= 2 else { return nil }
            let step = halves.count == 2 ? Int(halves[1]) : nil
            if halves.count == 2 {
                guard let step, step > 0, step <= kind.range.upperBound else { return nil }
            }
            if first == "*" {
                guard let step else { return nil }
                items.append(Item(from: kind.range.lowerBound, step: step))
                continue
            }
            let ends = first.split(separator: "-", omittingEmptySubsequences: false).map {
                number($0, kind)
            }
            guard (1...2).contains(ends.count), let from = ends[0], let to = ends.last!, from <= to
            else { return nil }
            items.append(Item(from: from, to: ends.count == 2 ? to : nil, step: step))
        }
        return items
    }

    private static func number(_ word: Substring, _ kind: Field) -> Int? {
        if let place = kind.names.firstIndex(where: { $0.lowercased() == word.lowercased() }) {
            return place + kind.range.lowerBound
        }
        guard word.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let number = Int(word),
            kind.range.contains(number)
        else { return nil }
        return number
    }

    /// "*/5 * * * 1-5"
    package var cron: String {
        zip(fields, CronSchedule.kinds).map { items, kind in
            items.isEmpty
                ? "*"
                : items.map { item in
                    let isWhole =
                        item.step != nil && item.to == nil && item.from == kind.range.lowerBound
                    return (isWhole ? "*" : "\(item.from)" + (item.to.map { "-\($0)" } ?? ""))
                        + (item.step.map { "/\($0)" } ?? "")
                }.joined(separator: ",")
        }.joined(separator: " ")
    }

    /// "Mon..Fri *-*-* *:0/5:00"
    package var calendar: String {
        let parts = fields.prefix(4).map { items in
            items.isEmpty
                ? "*"
                : items.map { item in
                    "\(item.from)" + (item.to.map { "..\($0)" } ?? "")
                        + (item.step.map { "/\($0)" } ?? "")
                }.joined(separator: ",")
        }
        let days = fields[4].map { item in
            CronSchedule.days[item.from] + (item.to.map { ".." + CronSchedule.days[$0] } ?? "")
        }.joined(separator: ",")
        return (days.isEmpty ? "" : days + " ")
            + "*-\(parts[3])-\(parts[2]) \(parts[1]):\(parts[0]):00"
    }

    /// As `calendar` writes it; nil for what cron cannot say.
    package init?(calendar text: String) {
        var words = text.split(separator: " ").map(String.init)
        let days = words.count == 3 ? words.removeFirst() : "*"
        guard words.count == 2 else { return nil }
        let date = words[0].split(separator: "-", omittingEmptySubsequences: false)
        let time = words[1].split(separator: ":", omittingEmptySubsequences: false)
        guard date.count == 3, date[0] == "*", time.count == 3 || time.count == 2,
            time.count == 2 || Int(time[2]) == 0
        else { return nil }
        let fields = [time[1], time[0], date[2], date[1], days[...]].map { CronSchedule.dashed($0) }
        self.init(cron: fields.joined(separator: " "))
    }

    /// Ranges as cron has them, and "0/5" as "*/5" where that is the same.
    private static func dashed(_ field: Substring) -> String {
        var out = ""
        var rest = field
        while let character = rest.popFirst() {
            if character == ".", rest.first == "." {
                rest.removeFirst()
                out += "-"
            } else {
                out.append(character)
            }
        }
        return out
    }
}
