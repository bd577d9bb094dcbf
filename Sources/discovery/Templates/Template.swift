/// A parsed template.
package struct Template: Equatable, Sendable {
    /// The two dialects differ only where confd's result is rarely what the author wants.
    package enum Dialect: Equatable, Sendable {
        /// JSON numbers keep their digits, printing nil is an error, and some functions accept
        /// more types.
        case martlet
        /// JSON numbers are floats, so that 1000000 prints as 1e+06, and nil prints as
        /// "<no value>".
        case confd
    }

    package enum Outcome: Equatable, Sendable {
        case rendered([UInt8])
        /// Add the answers to `HostData.answers`, and evaluate again.
        case needs([HostData.Query])
    }

    /// The name in error messages.
    package let file: String
    let dialect: Dialect
    let parts: [Part]
    let definitions: [[UInt8]: [Part]]
    /// It reads the service catalog.
    package let asksForServices: Bool

    package init(_ bytes: [UInt8], file: String, dialect: Dialect = .martlet) throws(TemplateFault)
    {
        self.file = file
        self.dialect = dialect
        var parser = try Parser(bytes, file: file)
        let body = try parser.whole()
        // As in Go, the file is itself a template, named by its base name.
        let name = SlashPath.base(Array(file.utf8))
        parts = Parser.isBlank(body) ? parser.definitions[name] ?? body : body
        definitions = parser.definitions.merging([name: parts]) { $1 }
        asksForServices = !parser.called.isDisjoint(with: ["service", "services"])
    }

    package func evaluate(
        with data: TemplateData, steps: Int = Limits.steps
    ) throws(TemplateFault) -> Outcome {
        let context = RenderContext(data, dialect, maxSteps: steps)
        do throws(TemplateFault) {
            let output = try Evaluator.render(self, dot: .nothing, context)
            if context.unanswered.isEmpty { return .rendered(output) }
        } catch {
            // The error may be a result of the empty placeholder for an answer.
            if context.unanswered.isEmpty { throw error }
        }
        return .needs(context.unanswered)
    }

    /// Renders a short template, such as a command line, in which `.NAME` is one of `fields`.
    package func render(fields: KeyValuePairs<String, String>) throws(TemplateFault) -> String {
        let entries = fields.map { Record.Field(name: Array($0.utf8), value: .string($1)) }
        let context = RenderContext(TemplateData(), dialect, maxSteps: Limits.steps)
        return try Evaluator.render(self, dot: .record(Record(map: entries)), context).text
    }
}

/// What the evaluator and the functions share during one rendering.
final class RenderContext {
    let data: TemplateData
    let dialect: Template.Dialect
    private let maxSteps: Int
    private var steps = 0
    private(set) var unanswered: [HostData.Query] = []

    init(_ data: TemplateData, _ dialect: Template.Dialect, maxSteps: Int) {
        (self.data, self.dialect, self.maxSteps) = (data, dialect, maxSteps)
    }

    func spend(_ count: Int) throws(EvaluationError) {
        steps += count
        guard steps <= maxSteps else {
            throw EvaluationError("rendering takes more than \(maxSteps) steps")
        }
    }

    /// Nil if the query has yet to be answered.
    func answer(to query: HostData.Query) throws(EvaluationError) -> HostData.Answer? {
        if let answer = data.host.answers[query] { return answer }
        guard data.host.answers.count < Limits.hostQueries else {
            throw EvaluationError("more than \(Limits.hostQueries) names and files are looked up")
        }
        try spend(unanswered.count / Limits.perStep)
        if data.host.answers.count + unanswered.count < Limits.hostQueries,
            !unanswered.contains(query)
        {
            unanswered.append(query)
        }
        return nil
    }
}
