using Spectre.Console;

namespace ActorCluster.Cli.Transfer;

/// <summary>Shows the progress of an export or an import in a terminal.</summary>
/// <param name="task">The bar, or null if there is no terminal.</param>
sealed class TransferBar(ProgressTask? task) : IProgress<long>, IProgress<GrainImportProgress>
{
    /// <summary>Gets the last report of an import.</summary>
    public GrainImportProgress Last { get; private set; }

    /// <summary>Gets or sets the number of grains, for the reports that do not know it.</summary>
    public long? Total { get; set; }

    public static Task<T> ShowAsync<T>(IAnsiConsole? terminal, Func<TransferBar, Task<T>> run) => terminal is null
        ? run(new TransferBar(null))
        : terminal.Progress()
            .AutoClear(true)
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new ElapsedTimeColumn())
            .StartAsync(context => run(new TransferBar(context.AddTask("starting").IsIndeterminate())));

    public void Report(long value) => Show("exported", value, Total);

    public void Report(GrainImportProgress value)
    {
        Last = value;
        Show(value.IsWriting ? "imported" : "checked", value.Grains, value.Total ?? Total);
    }

    void Show(string verb, long grains, long? total)
    {
        if (task is null) return;
        task.Description = total is null ? $"{grains} grains {verb}" : $"{grains} of {total} grains {verb}";
        (task.IsIndeterminate, task.MaxValue) = (total is null, Math.Max(grains + 1, total ?? 0));
        task.Value = grains;
    }
}
