using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Transfer;

/// <summary>Reads an import once, and checks or writes its grains one window at a time.</summary>
sealed class ImportPass(TransferCalls calls, GrainLineReader reader, GrainImportOptions options, long? total, CancellationToken ct)
{
    readonly ImportTally _tally = new(options);
    readonly OrderedDictionary<string, GrainLine> _window = new(StringComparer.Ordinal);
    int _windowBytes;

    public async Task<GrainImportResult> RunAsync()
    {
        using var identities = new DuplicateFinder();
        Report(Math.Max(1, options.FromLine));
        while (!_tally.MustStop)
        {
            try
            {
                if (await reader.ReadAsync(ct).ConfigureAwait(false) is not { } line) break;
                // A later part arrives here only if its grain was skipped or rejected.
                if (line.Number < options.FromLine || line.Part > 1) continue;
                if (options.DryRun) identities.Add(line.Grain.Identity, line.Number);
                await AddAsync(line).ConfigureAwait(false);
            }
            catch (FormatException e)
            {
                await FlushAsync().ConfigureAwait(false);
                _tally.AddProblem(reader.Line, null, e.Message);
            }
        }

        await FlushAsync().ConfigureAwait(false);
        foreach (var (line, first) in identities.Find().Take(TransferLimits.Messages))
            _tally.AddProblem(line, null, $"line {first} has the same identity; keep only one of them");
        return _tally.Complete();
    }

    async ValueTask AddAsync(GrainLine line)
    {
        (line.Grain.AllowsNull, line.Grain.RejectsUnknown, line.Grain.Omitted) = (options.AllowNull, options.RejectsUnknown, options.Omitted);
        var (identity, bytes) = (line.Grain.Identity, TransferSizes.Of(line.Grain));
        var isLarge = line.HasMore || (bytes > TransferLimits.BatchBytes && line.Grain.Collections.Count > 0);
        if (isLarge || _windowBytes >= TransferLimits.WindowBytes || _window.ContainsKey(identity)) await FlushAsync().ConfigureAwait(false);
        if (_tally.MustStop) return;
        if (isLarge)
        {
            Report(line.Number);
            var import = new LargeGrainImport(calls, () => reader.ReadAsync(ct), options, ct);
            var (number, verdict) = await import.RunAsync(line).ConfigureAwait(false);
            _tally.Add(number, identity, verdict);
            return;
        }

        _window.Add(identity, line);
        _windowBytes += bytes;
    }

    async Task FlushAsync()
    {
        if (_window.Count == 0) return;
        var lines = _window.Values.ToArray();
        _window.Clear();
        _windowBytes = 0;

        // Batches are concurrent, so an unchecked window is checked first. No grain after its first bad line is then written.
        var check = options is { SinglePass: true, DryRun: false } ? await SendAsync(lines, writes: false).ConfigureAwait(false) : [];
        var bad = Array.FindIndex(check, _tally.IsProblem);
        var verdicts = await SendAsync(bad < 0 ? lines : lines[..bad], writes: !options.DryRun).ConfigureAwait(false);
        if (bad >= 0) verdicts = [.. verdicts, check[bad]];
        foreach (var (line, verdict) in lines.Zip(verdicts)) _tally.Add(line.Number, line.Grain.Identity, verdict);
        Report(Array.FindIndex(verdicts, _tally.IsProblem) is >= 0 and var failed ? lines[failed].Number : reader.Line);
    }

    Task<ImportVerdict[]> SendAsync(GrainLine[] lines, bool writes) =>
        calls.ImportAsync(Array.ConvertAll(lines, line => line.Grain), options.Existing == ExistingGrains.Replace, writes, ct);

    void Report(long resumeLine) => options.Progress?.Report(new(!options.DryRun, _tally.Grains, total, resumeLine));
}
