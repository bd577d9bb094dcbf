/// The methods of Go's `time.Time` that templates can call on `datetime`.
enum TimeMethods {
    static func call(
        on time: LocalTime, _ given: FunctionArguments
    ) throws(EvaluationError) -> Value {
        let calendar = CalendarTime(time)
        guard given.name != "Format" else {
            try given.expect(1...1)
            let layout = try given.bytes(0)
            try given.context.spend(layout.count)
            return .text(calendar.formatted(layout))
        }
        try given.expect(0...0)
        let numbers = [
            "Year": calendar.year, "Day": calendar.day, "YearDay": calendar.dayOfYear,
            "Hour": calendar.hour, "Minute": calendar.minute, "Second": calendar.second,
            "Nanosecond": calendar.nanosecond,
        ]
        if let number = numbers[given.name] { return .number(Int64(number)) }
        switch given.name {
        case "Unix": return .number(Int64(time.nanoseconds / 1_000_000_000))
        case "UnixMilli": return .number(Int64(time.nanoseconds / 1_000_000))
        case "UnixMicro": return .number(Int64(time.nanoseconds / 1_000))
        case "UnixNano": return .number(Int64(clamping: time.nanoseconds))
        case "Month": return .string(calendar.monthName)
        case "Weekday": return .string(calendar.weekdayName)
        case "String": return .text(calendar.text)
        case "UTC": return .time(LocalTime(nanoseconds: time.nanoseconds))
        case "Local": return .time(given.context.data.host.time)
        default:
            throw EvaluationError(
                "a time has no method '.\(given.name)'; see martlet-template(1) for the methods")
        }
    }
}
