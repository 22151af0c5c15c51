using System.Diagnostics;
using System.Globalization;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Rehearsals;

/// <summary>
/// Runs a rehearsal in place of an application that was started with <c>--ActorCluster:Rehearse</c>. Like <c>dotnet ef</c>, it takes over when the
/// host has been built, so neither a hosted service nor the rest of the entry point, such as a database migration, runs.
/// </summary>
sealed class RehearsalCommand : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    const int Passed = 0, FoundProblems = 1, CannotRun = 2, IsIncomplete = 3;
    const string Backup = "Rehearse", Sample = "RehearseSample", Skip = "RehearseSkip";

    const string Usage = $"expected --ActorCluster:{Backup}=BACKUP, and optionally --ActorCluster:{Sample}=0.01 and --ActorCluster:{Skip}=KIND,KIND";

    /// <summary>The subscription lasts until the command ends the process.</summary>
    public static void AwaitHost() => DiagnosticListener.AllListeners.Subscribe(new RehearsalCommand());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilt", Value: IHost host }) Environment.Exit(Task.Run(() => RunAsync(host)).GetAwaiter().GetResult());
    }

    public void OnCompleted()
    {
        // A listener ends when its host has been built.
    }

    public void OnError(Exception error) => throw error;

    static async Task<int> RunAsync(IHost host)
    {
        try
        {
            var (backup, options) = ReadArguments();
            RehearsalReport report;

            // Disposing flushes the application's log, so the report comes last.
            using (host) report = await Rehearsal.RunAsync(host.Services, backup, options);
            await Console.Out.WriteLineAsync(report.ToString());
            return report.Problems.Count > 0 ? FoundProblems : report.Unchecked.Count > 0 ? IsIncomplete : Passed;
        }
        catch (Exception e)
        {
            await Console.Error.WriteLineAsync($"The rehearsal cannot run: {Printable.Of(e.Message)}");
            return CannotRun;
        }
    }

    /// <summary>Reads the command line itself, because an application need not pass it to its configuration.</summary>
    static (string Backup, RehearsalOptions Options) ReadArguments()
    {
        var given = new ConfigurationBuilder().AddCommandLine(Environment.GetCommandLineArgs()[1..]).Build().GetSection("ActorCluster");
        var unknown = given.GetChildren().Select(child => child.Key).Except([Backup, Sample, Skip], StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(key => key.StartsWith("Rehears", StringComparison.OrdinalIgnoreCase));
        if (unknown is not null) throw new ArgumentException($"--ActorCluster:{unknown} is not a valid option; {Usage}");
        if (given[Backup] is not { Length: > 0 } backup) throw new ArgumentException($"the backup is missing; {Usage}");
        if (!double.TryParse(given[Sample] ?? "1", NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var sample))
            throw new ArgumentException($"'{given[Sample]}' is not a valid fraction; {Usage}");
        var skipped = (given[Skip] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var key = given[nameof(ActorClusterOptions.BackupKey)];
        return (backup, new RehearsalOptions { Sample = sample, SkippedKinds = skipped, BackupKey = key, Progress = new Bar() });
    }

    /// <summary>Redraws one line in a terminal. In a log, it adds a line whenever the bar grows.</summary>
    sealed class Bar : IProgress<BackupProgress>
    {
        const int Width = 20;

        int _filled;

        public void Report(BackupProgress value)
        {
            var filled = Width * value.Done / value.Partitions;
            var line = $"[{new string('#', filled),-Width}] {value.Done} of {value.Partitions} partitions, {value.Bytes / 1024 / 1024} MiB";
            if (!Console.IsErrorRedirected) Console.Error.Write($"\r{line}{(filled == Width ? Environment.NewLine : "")}");
            else if (filled > _filled) Console.Error.WriteLine(line);
            _filled = filled;
        }
    }
}
