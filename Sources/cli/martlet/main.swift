// The `martlet` command-line client. Passes the process's arguments, environment and terminal to
// `Command.run`, which does all the work, and exits with its exit code.
internal import Command
internal import CommandBase

// `run` flushes standard output before it returns.
let environment = Descriptor.environment()
let terminal = Terminal.standard(environment: environment)
let arguments = Array(CommandLine.arguments.dropFirst())
Descriptor.exitProcess(Command.run(arguments, terminal, environment: environment))
