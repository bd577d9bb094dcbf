internal import Base
internal import Client
internal import Daemon
internal import EventLoop
internal import Glibc
internal import TLS
internal import Wire

/// Connects standard input and output with the receiver of a task, through its machine's scheduler.
final class RsyncBridge {
    private let loop = Loop()
    private let task: VolumeTask
    private let keyring: Keyring?
    /// What is sent before standard input.
    private let preamble: FileDescriptor
    private var call: MachineCall?
    private var input: EventLoop.Stream?
    private var output: EventLoop.Stream?
    private var outcome: Result<MachineCallResponse, ClientFailure>?

    private static let part = 256 << 10

    /// The first argument is the file that `RemoteCopy` has written. rsync adds others.
    init(_ arguments: [String]) throws {
        preamble = FileDescriptor(borrowing: arguments.first.flatMap { Int32($0) } ?? -1)
        let encoded = try Frames.read(from: preamble)
        task = try VolumeTask(decoding: encoded.span)
        let paths = try Frames.read(from: preamble).split(separator: 0).map {
            String(decoding: $0, as: UTF8.self)
        }
        let files =
            paths.count == 3
            ? try TLSFiles(
                certificate: paths[0], key: paths[1], authority: paths[2], revoked: nil, prefix: "")
            : nil
        keyring = try files.map { Keyring(try $0.load(.client, at: Loop.wallClock)) }
    }

    func run() throws {
        let address = try Address(task.address)
        let client = Client(on: loop, [address], software: "martlet-scheduler", keyring: keyring)
        let connection = client.machine(at: address)
        defer { extendLifetime((client, connection)) }
        output = try Stream(adopting: dup(1), .unix, on: loop)
        let key = SystemKeys.volumeTasks + "\(task.peer)/\(task.peerTask)".utf8
        call = connection.call(MachineCallRequest(key: key, secret: task.secret), onOutput: receive)
        {
            self.outcome = $0
        }
        while !loop.run(for: .seconds(3_600), until: { outcome != nil }) {}
        _ = loop.run(for: .seconds(5)) { output?.buffered == 0 }
        switch outcome! {
        case .success(let response) where response.code == 0: return
        case .success(let response):
            lseek(preamble.raw, 0, SEEK_END)
            try? preamble.writeAll([UInt8(clamping: response.code)])
            throw VolumeFailure("the receiver on '\(task.peer)' has failed")
        case .failure(let failure):
            throw VolumeFailure("cannot send to '\(task.peer)': \(failure.message)")
        }
    }

    private func receive(_ part: MachineOutput) {
        output?.send(part.output.span)
        try? FileDescriptor(borrowing: 2).writeAll(part.errors)
        guard call?.onRoom == nil else { return }
        call?.onRoom = send
        send()
    }

    private func send() {
        guard let call else { return }
        while input == nil, !call.isFull {
            guard let bytes = try? preamble.read(limit: RsyncBridge.part), !bytes.isEmpty else {
                return openInput(call)
            }
            call.type(bytes)
        }
        if !call.isFull, input?.isPaused == true { input?.resumeReading() }
    }

    private func openInput(_ call: MachineCall) {
        input = try? Stream(adopting: dup(0), .unix, on: loop)
        input?.onRead = { [unowned self] bytes in
            for start in stride(from: 0, to: bytes.count, by: RsyncBridge.part) {
                call.type(
                    bytes.extracting(start..<min(bytes.count, start + RsyncBridge.part)).array)
            }
            if call.isFull { input?.pauseReading() }
            return bytes.count
        }
        input?.onEnd = { _ in call.end() }
        input?.resumeReading()
    }
}
