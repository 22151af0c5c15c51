using ActorCluster.Calls;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>
/// Exports and imports the grains of a kind as JSON Lines, with their state, reminders and durable collections. Nodes and clients both offer it as
/// <c>Transfer</c>. All methods are thread-safe, leave their streams open, and throw a <see cref="RequestFailedException"/> when a request fails.
/// </summary>
public sealed class GrainTransferClient
{
    readonly PartitionCaller _caller;
    readonly Func<Failure, Exception> _exceptionOf;

    internal GrainTransferClient(PartitionCaller caller, Func<Failure, Exception> exceptionOf) => (_caller, _exceptionOf) = (caller, exceptionOf);

    bool ExportsVersions { get; init; }

    bool IsRestricted { get; init; }

    /// <summary>
    /// Returns a client whose exports have each grain's version as <c>ifVersion</c>. An import of such a line replaces the grain only if it has not
    /// changed since the export.
    /// </summary>
    public GrainTransferClient WithVersions() => new(_caller, _exceptionOf) { ExportsVersions = true, IsRestricted = IsRestricted };

    /// <summary>
    /// Writes the grains of a kind in the ordinal order of their identities, without activating them. Each grain appears as it was after one of its
    /// turns, but different grains are read at different times.
    /// </summary>
    /// <param name="kind">The kind to export.</param>
    /// <param name="to">Receives the lines in UTF-8.</param>
    /// <param name="after">The identity after which to start, or null for all grains.</param>
    /// <param name="progress">Receives the number of grains so far.</param>
    /// <param name="ct">Cancels the export.</param>
    public Task<GrainExportResult> ExportAsync(
        string kind, Stream to, string? after = null, IProgress<long>? progress = null, CancellationToken ct = default) =>
        new GrainExporter(CallsFor(kind), ExportsVersions, ct).RunAsync(to, after ?? "", progress);

    /// <summary>Removes an incomplete grain from the end of an interrupted export, and appends the remaining grains.</summary>
    /// <param name="kind">The kind to export.</param>
    /// <param name="file">The interrupted export, which must support reading, writing and seeking.</param>
    /// <param name="progress">Receives the number of grains that were appended so far.</param>
    /// <param name="ct">Cancels the export.</param>
    /// <exception cref="FormatException">The stream does not hold an export of this kind. It is unchanged.</exception>
    public async Task<GrainExportResult> ResumeExportAsync(string kind, Stream file, IProgress<long>? progress = null, CancellationToken ct = default)
    {
        var after = await InterruptedExport.TrimAsync(kind, file, ct).ConfigureAwait(false);
        return await ExportAsync(kind, file, after, progress, ct).ConfigureAwait(false);
    }

    /// <summary>Checks all lines, and then writes each grain atomically. With tokens, it requires an operator.</summary>
    /// <param name="kind">The kind to import into. A node must have its code, because states are validated against their type.</param>
    /// <param name="from">The lines in UTF-8. Indented objects and one enclosing array are accepted too.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="ct">Cancels the import.</param>
    /// <exception cref="GrainImportException">A line is invalid, or its grain exists and the options do not allow that.</exception>
    public async Task<GrainImportResult> ImportAsync(string kind, Stream from, GrainImportOptions? options = null, CancellationToken ct = default)
    {
        options ??= new GrainImportOptions();
        var calls = CallsFor(kind);
        if (options.DryRun || options.SinglePass) return await RunAsync(options, new JsonValueReader(from)).ConfigureAwait(false);

        using var copy = from.CanSeek ? null : TemporaryFile.Create();
        var again = copy ?? from;
        var start = again.Position;
        var found = await RunAsync(options with { DryRun = true }, new JsonValueReader(from, copy)).ConfigureAwait(false);
        again.Position = start;
        return await RunAsync(options, new JsonValueReader(again), found.Created + found.Replaced + found.Skipped).ConfigureAwait(false);

        Task<GrainImportResult> RunAsync(GrainImportOptions pass, JsonValueReader values, long? total = null) =>
            new ImportPass(calls, new GrainLineReader(values, kind), pass, total, ct).RunAsync();
    }

    /// <summary>Returns a client that exports on behalf of a caller other than an operator.</summary>
    internal GrainTransferClient Restricted() => new(_caller, _exceptionOf) { ExportsVersions = ExportsVersions, IsRestricted = true };

    internal TransferCalls CallsFor(string kind) => new(_caller, _exceptionOf, kind) { IsRestricted = IsRestricted };
}
