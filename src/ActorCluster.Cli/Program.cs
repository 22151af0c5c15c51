using System.Runtime.InteropServices;
using System.Text;
using ActorCluster.Cli;
using Microsoft.Extensions.Logging.Abstractions;
using Spectre.Console;

// Files and pipes use UTF-8. The console's code page would replace the characters that it lacks with question marks.
if (Console.IsOutputRedirected) Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), new UTF8Encoding(false)) { AutoFlush = true });

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    stop.Cancel();
};

// A second signal ends a command that cannot be canceled, such as one that waits for input.
using var termination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
{
    signal.Cancel = !stop.IsCancellationRequested;
    stop.Cancel();
});

// actorctl reports failures with its own messages; Proto.Actor's log would only clutter them.
Proto.Log.SetLoggerFactory(NullLoggerFactory.Instance);

var terminal = Console.IsErrorRedirected
    ? null
    : AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error), Interactive = InteractionSupport.Yes });
var ctl = new ActorCtl(Console.Out, Console.Error, OpenConsole(), Environment.GetEnvironmentVariable)
{
    ErrorConsole = terminal,
    Input = Console.IsInputRedirected ? null : Console.In,
    CanPrompt = terminal is not null && !Console.IsInputRedirected,
    // If the data itself goes through the terminal, a progress bar would overwrite it.
    ProgressConsole = Console.IsInputRedirected || Console.IsOutputRedirected ? terminal : null,
};
return await ctl.RunAsync(args, stop.Token);

// In a pipe or a file, use plain text and full-width rows, because truncated text cannot be searched.
static IAnsiConsole OpenConsole()
{
    if (!Console.IsOutputRedirected) return AnsiConsole.Console;
    var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors });
    console.Profile.Width = 10_000;
    return console;
}
