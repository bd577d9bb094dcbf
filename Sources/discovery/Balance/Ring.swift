internal import Base

/// Consistent hashing (Karger and others, 1997): every backend has points on a ring, as many as it is
/// heavy, and a caller goes to the next point. Who comes or goes moves only his own share of callers.
struct Ring: Equatable, Sendable {
    private struct Point: Equatable, Sendable {
        var position: UInt64
        var backend: Int
    }

    private var points: [Point] = []

    init() {}

    init(_ backends: [(place: String, weight: Int)]) {
        for (index, backend) in backends.enumerated() {
            let name = Array(backend.place.utf8)
            for number in 0..<max(1, backend.weight) {
                let position = Hash64.of(name, seed: UInt64(number))
                points.append(Point(position: position, backend: index))
            }
        }
        points.sort { ($0.position, $0.backend) < ($1.position, $1.backend) }
    }

    /// The first backend from `position` on that is fit.
    func first(from position: UInt64, where isFit: (Int) -> Bool) -> Int? {
        var low = 0
        var high = points.count
        while low < high {
            let middle = (low + high) / 2
            if points[middle].position < position { low = middle + 1 } else { high = middle }
        }
        for step in points.indices {
            let backend = points[(low + step) % points.count].backend
            if isFit(backend) { return backend }
        }
        return nil
    }
}
