using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>
/// Defines, builds and drops the indexes of one partition while this node leads it, and supplies the values of pending grains. It has one step in
/// flight, and no timer while there is nothing to do. All progress is in the partition's state, so the next leader continues it.
/// </summary>
sealed partial class IndexBuilder(NodeContext node, IndexService indexes, PartitionReplica replica)
{
    /// <summary>The number of steps after which a build or a drop lets the other indexes catch up.</summary>
    const int StepsPerPass = 64;

    /// <summary>The pause between two passes, in which the writes that lack values accumulate into one entry.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause while only an operator or a deployment can complete an index.</summary>
    static readonly TimeSpan StalledPause = TimeSpan.FromSeconds(5);

    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Grains");
    volatile string? _problem;
    volatile bool _isStopped;

    /// <summary>Counts the requests for a pass. Invariant: the loop runs exactly while it is not 0.</summary>
    long _wakeUps;

    /// <summary>Gets what keeps an index from being completed, or null.</summary>
    public string? Problem => _problem;

    IndexStore Store => replica.Part<GrainStatePart>().Indexes;

    IEnumerable<GrainIndexCommand> Changes => indexes.Catalog.ChangesFor([.. Store.All]);

    CancellationToken Deadline => node.Deadlines.After(node.Options.RequestTimeout);

    public void Start()
    {
        Store.Watch(Wake);
        Wake();
    }

    public void Stop() => _isStopped = true;

    /// <summary>Starts a pass if the declared indexes differ from the stored ones. Otherwise a sleeping group stays asleep.</summary>
    public void FollowDeclarations()
    {
        if (Interlocked.Read(ref _wakeUps) > 0 || Changes.Any()) Wake();
    }

    void Wake()
    {
        if (!_isStopped && Interlocked.Increment(ref _wakeUps) == 1) node.Scheduler.Schedule(() => _ = RunAsync());
    }

    async Task RunAsync()
    {
        while (!_isStopped)
        {
            var (seen, pass) = (Interlocked.Read(ref _wakeUps), new Pass());
            try
            {
                await RunAsync(pass);
            }
            catch (Exception e)
            {
                // Nothing awaits this loop. The warning stays until a pass succeeds, and queries never use an incomplete index.
                if (!_isStopped) LogFailed(_logger, replica.Partition.Id, e);
                (pass.Problem, pass.Repeats) = ($"the indexes of partition {replica.Partition.Id} cannot be maintained: {e.Message}", false);
            }

            _problem = pass.Problem;
            if (pass is { Repeats: false, IsStalled: false } && Interlocked.CompareExchange(ref _wakeUps, 0, seen) == seen) return;
            await Task.Delay(pass is { Repeats: false, IsStalled: true } ? StalledPause : Pause, node.Time);
        }
    }

    async Task RunAsync(Pass pass)
    {
        foreach (var change in Changes.ToArray())
            if (!await CommitAsync(change, pass)) return;
        foreach (var id in Store.All.Select(index => index.Definition.Id).ToArray())
        {
            for (var steps = 0; steps < StepsPerPass && Find(id) is { Phase: not GrainIndexPhase.Ready } unfinished; steps++)
                if (!await ScanAsync(unfinished, pass)) break;
            if (Find(id) is { Phase: GrainIndexPhase.Ready } ready) await CatchUpAsync(ready.Definition, pass);
        }
    }

    /// <summary>Takes one step of a build or a drop. Returns whether it was committed.</summary>
    async Task<bool> ScanAsync(StoredGrainIndex stored, Pass pass)
    {
        var (index, isBuilding) = (stored.Definition, stored.Phase == GrainIndexPhase.Building);
        if (await ReadAsync(rows => IndexStep.OfGrains(rows, replica.Place.Range, index, stored.Cursor), pass) is not { } step) return false;
        if (!isBuilding) step.Missing.Grains.Clear();
        if (await ComputeAsync(index, step, pass) is not { } command) return false;
        command.Scan = new GrainIndexScan { Phase = stored.Phase, From = stored.Cursor };
        if (step.Next is { } next) command.Scan.To = next;
        if (!await CommitAsync(command, pass)) return false;
        // An index that takes a single step, as all do in a new cluster, is not worth a line for each partition.
        if (step.Next is null && stored.Cursor.Length > 0)
            LogFinished(_logger, replica.Partition.Id, index.Name, index.Kind, isBuilding ? "built" : "dropped");
        return true;
    }

    /// <summary>Supplies the values of the pending grains. A grain that changes meanwhile stays pending for the next pass.</summary>
    async Task CatchUpAsync(GrainIndexDefinition index, Pass pass)
    {
        for (var next = ""; next is { } from;)
        {
            if (await ReadAsync(rows => IndexStep.OfPending(rows, replica.Place.Range, index, from), pass) is not { } step) return;
            if (await ComputeAsync(index, step, pass) is not { } command) return;
            if (command.Values.Count > 0 && !await CommitAsync(command, pass)) return;
            next = step.Next;
        }
    }

    async Task<IndexStep?> ReadAsync(Func<IRowReader, IndexStep> read, Pass pass)
    {
        if (_isStopped) return null;
        // The rows may be on disk, so they are read after the state machine has moved on.
        var (rows, _) = await replica.ReadAsync(static machine => machine.Part<GrainStatePart>().CaptureRows(), Deadline);
        pass.Repeats |= rows is null;
        using (rows) return rows is null ? null : read(rows);
    }

    /// <summary>Returns the command that stores the values that a step lacks, or null if the index cannot make progress now.</summary>
    async Task<GrainIndexCommand?> ComputeAsync(GrainIndexDefinition index, IndexStep step, Pass pass)
    {
        var (values, failure) = await indexes.ComputeAsync(step.Missing, Deadline);
        if (values.Count > 0) failure = replica.Full();
        // Warnings are readable without a token, so these contain neither an identity nor the text of an application's exception.
        if (failure is not null && indexes.Catalog.IsOnlyRemembered(index)) pass.AwaitsBuild = true;
        else if (failure is not null) pass.Problem ??= $"{IndexService.NameOf(index)} is stalled: {failure.Message}";
        else if (values.Any(value => value.Error.Length > 0))
            pass.Problem ??= $"{IndexService.NameOf(index)} lacks a grain that cannot be indexed; a query of the index names it";
        return failure is null ? new() { Kind = index.Kind, Id = index.Id, Values = { values.Where(value => value.Error.Length == 0) } } : null;
    }

    /// <summary>Proposes a command. Whatever the outcome, another pass finds what remains to be done.</summary>
    async Task<bool> CommitAsync(GrainIndexCommand command, Pass pass)
    {
        pass.Repeats = true;
        var entry = Commands.Of(GrainStatePart.PartName, new GrainCommand { Index = command }.ToByteString(), null, 0, replica.NowMs);
        return !_isStopped && (await replica.ProposeWithIndexAsync(entry, Deadline)).Reply is { Failure: null };
    }

    StoredGrainIndex? Find(ulong id) => Store.All.FirstOrDefault(index => index.Definition.Id == id);

    [LoggerMessage(Level = LogLevel.Information, Message = "partition {Partition}: the index '{Index}' of kind '{Kind}' was {Outcome}")]
    static partial void LogFinished(ILogger logger, uint partition, string index, string kind, string outcome);

    [LoggerMessage(Level = LogLevel.Error, Message = "partition {Partition}: the maintenance of its grain indexes failed")]
    static partial void LogFailed(ILogger logger, uint partition, Exception error);

    /// <summary>The findings of one pass over the indexes.</summary>
    sealed class Pass
    {
        /// <summary>Gets or sets whether another pass should follow soon.</summary>
        public bool Repeats { get; set; }

        public string? Problem { get; set; }

        /// <summary>Gets or sets whether an index lacks values until its build returns or is retired, which needs no operator.</summary>
        public bool AwaitsBuild { get; set; }

        public bool IsStalled => Problem is not null || AwaitsBuild;
    }
}
