import Glibc

/// Latency over throughput as SVG, each power of ten as long as the others.
struct Plot {
    /// One store under more and more load.
    struct Curve {
        let name: String
        var runs: [Figures] = []
    }

    private struct Axis {
        let powers: ClosedRange<Int>
        let from: Int
        let to: Int

        init(_ values: [Double], from: Int, to: Int) {
            let powers = values.map { Int(log10($0).rounded(.down)) }
            self.powers = powers.min()!...powers.max()! + 1
            (self.from, self.to) = (from, to)
        }

        func place(_ value: Double) -> Int {
            let share = (log10(value) - Double(powers.lowerBound)) / Double(powers.count - 1)
            return from + Int(share * Double(to - from))
        }

        var marks: [(place: Int, words: String)] {
            powers.map { pow(10, Double($0)) }.map { (place($0), $0 < 1 ? "\($0)" : "\(Int($0))") }
        }
    }

    private let title: String
    private let curves: [Curve]
    private let across: Axis
    private let up: Axis

    /// One curve or two; in each run some calls have ended.
    init(_ title: String, _ curves: [Curve]) {
        (self.title, self.curves) = (title, curves)
        let runs = curves.flatMap(\.runs)
        across = Axis(runs.map(\.rate), from: 60, to: 660)
        up = Axis(runs.flatMap { [$0.p50, $0.p99] }, from: 380, to: 60)
    }

    var svg: String {
        var parts = [
            "<svg xmlns='http://www.w3.org/2000/svg' width='720' height='440'"
                + " font-family='sans-serif' font-size='12'>",
            "<rect width='100%' height='100%' fill='white'/>",
            "<text x='360' y='425' text-anchor='middle'>\(title), requests per second</text>",
            "<text x='15' y='35'>latency in ms: p50, and p99 (dashed)</text>",
        ]
        for (x, words) in across.marks {
            parts.append("<path d='M\(x) \(up.from)V\(up.to)' stroke='#ddd'/>")
            parts.append("<text x='\(x)' y='\(up.from + 18)' text-anchor='middle'>\(words)</text>")
        }
        for (y, words) in up.marks {
            parts.append("<path d='M\(across.from) \(y)H\(across.to)' stroke='#ddd'/>")
            parts.append(
                "<text x='\(across.from - 8)' y='\(y + 4)' text-anchor='end'>\(words)</text>")
        }
        parts += zip(curves, ["#1668b8", "#c2571a"]).flatMap(drawn)
        return parts.joined(separator: "\n") + "\n</svg>\n"
    }

    private func drawn(_ curve: Curve, in colour: String) -> [String] {
        func line(_ latency: (Figures) -> Double, dashes: String) -> String {
            let points = curve.runs.map { "\(across.place($0.rate)),\(up.place(latency($0)))" }
            return "<polyline fill='none' stroke='\(colour)' stroke-width='2'"
                + " stroke-dasharray='\(dashes)' points='\(points.joined(separator: " "))'/>"
        }
        let last = curve.runs.last!
        let (x, y) = (across.place(last.rate) + 6, up.place(last.p50))
        return [
            line(\.p50, dashes: "none"), line(\.p99, dashes: "4"),
            "<text x='\(x)' y='\(y)' fill='\(colour)'>\(curve.name)</text>",
        ]
    }
}
