internal import Base

/// The description of the API for client generators, in Google's discovery format v1.
enum DiscoveryDocument {
    static let document: JSON = object([
        ("kind", .string("discovery#restDescription")), ("discoveryVersion", .string("v1")),
        ("id", .string("fleet:v1")), ("name", .string("schema")), ("version", .string("v1")),
        ("title", .string("fleet API")), ("protocol", .string("rest")),
        // A placeholder: clients already know the socket.
        ("rootUrl", .string("http://example.com/")), ("servicePath", .string("fleet/v1/")),
        ("batchPath", .string("batch")),
        ("schemas", schemas), ("resources", resources),
    ])

    private static func object(_ members: [(String, JSON)]) -> JSON {
        .object(members.map { JSON.Member($0.0, $0.1) })
    }

    private static let text = object([("type", .string("string"))])

    private static func reference(_ schema: String) -> JSON { object([("$ref", .string(schema))]) }

    private static func list(_ schema: String) -> JSON {
        object([("type", .string("array")), ("items", reference(schema))])
    }

    private static func schema(_ name: String, _ properties: [(String, JSON)]) -> (String, JSON) {
        (
            name,
            object([
                ("id", .string(name)), ("type", .string("object")),
                ("properties", object(properties)),
            ])
        )
    }

    private static let schemas = object([
        schema("UnitOption", [("section", text), ("name", text), ("value", text)]),
        schema(
            "Unit",
            [
                ("name", text), ("options", list("UnitOption")), ("desiredState", text),
                ("currentState", text), ("machineID", text),
            ]),
        schema("UnitPage", [("units", list("Unit")), ("nextPageToken", text)]),
        schema(
            "UnitState",
            [
                ("name", text), ("hash", text), ("machineID", text), ("systemdLoadState", text),
                ("systemdActiveState", text), ("systemdSubState", text),
            ]),
        schema("UnitStatePage", [("states", list("UnitState")), ("nextPageToken", text)]),
        schema(
            "Machine",
            [
                ("id", text), ("primaryIP", text),
                (
                    "metadata",
                    object([("type", .string("object")), ("additionalProperties", text)])
                ),
            ]),
        schema("MachinePage", [("machines", list("Machine")), ("nextPageToken", text)]),
    ])

    private static func method(
        _ id: String, _ verb: String, _ path: String, _ parameters: [String], takes: String? = nil,
        gives: String? = nil
    ) -> (String, JSON) {
        let described = parameters.map { name in
            let isPath = path.contains("{\(name)}")
            return (
                name,
                object([
                    ("type", .string("string")), ("location", .string(isPath ? "path" : "query")),
                    ("required", .bool(isPath)),
                ])
            )
        }
        var members: [(String, JSON)] = [
            ("id", .string("fleet.\(id)")), ("httpMethod", .string(verb)), ("path", .string(path)),
            ("parameters", object(described)),
        ]
        if let takes { members.append(("request", reference(takes))) }
        if let gives { members.append(("response", reference(gives))) }
        return (String(id.drop { $0 != "." }.dropFirst()), object(members))
    }

    private static func resource(_ name: String, _ methods: [(String, JSON)]) -> (String, JSON) {
        (name, object([("methods", object(methods))]))
    }

    private static let resources = object([
        resource(
            "Machines",
            [method("Machine.List", "GET", "machines", ["nextPageToken"], gives: "MachinePage")]),
        resource(
            "Units",
            [
                method("Unit.List", "GET", "units", ["nextPageToken"], gives: "UnitPage"),
                method("Unit.Get", "GET", "units/{unitName}", ["unitName"], gives: "Unit"),
                method("Unit.Delete", "DELETE", "units/{unitName}", ["unitName"]),
                method("Unit.Set", "PUT", "units/{unitName}", ["unitName"], takes: "Unit"),
            ]),
        resource(
            "UnitState",
            [
                method(
                    "UnitState.List", "GET", "state", ["nextPageToken", "unitName", "machineID"],
                    gives: "UnitStatePage")
            ]),
    ])
}
