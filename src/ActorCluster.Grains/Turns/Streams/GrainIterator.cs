using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Runs the iterator of a grain method over several turns. Only the activation's context uses it.
/// Invariant: until <see cref="Abandon"/>, the iterator's code runs only inside <see cref="AdvanceAsync"/>, so it belongs to a running turn.
/// </summary>
sealed class GrainIterator
{
    readonly ContinuationQueue _context = new();
    readonly CancellationTokenSource _cancellation = new();
    readonly IteratorReferences _references = new();
    readonly CallScope _scope;

    /// <summary>The earlier turns that started a transaction block which is still running. Its code finds its work through them.</summary>
    readonly List<Turn> _blockOwners = [];

    TaskCompletionSource<bool>? _posted;
    StreamBatch _batch = new();
    int _batchBytes;
    int _maxItems;
    object? _enumerator;
    bool _isCanceled;

    GrainIterator() => _scope = new CallScope(this);

    /// <summary>Completes after the enumerator has been disposed, with the exception of the iterator. Null before the first turn.</summary>
    public Task? Completion { get; private set; }

    public bool HasEnded => Completion is { IsCompleted: true };

    public bool CanContinue => HasEnded || _context.HasWork;

    /// <summary>The size of the last batch and of the earlier copies.</summary>
    public long KeptBytes => _batchBytes + _references.Bytes;

    bool IsBatchFull => _batch.Items.Count >= _maxItems || _batchBytes >= StreamLimits.BatchBytes;

    public static GrainIterator Of<T>(Func<CancellationToken, IAsyncEnumerable<T>> method, Func<T, ByteString> write, bool usesScheduler)
    {
        var iterator = new GrainIterator();
        iterator._context.Post(_ => iterator.Completion = usesScheduler ? ScheduledCode.RunAsync(RunAsync) : RunAsync(), null);
        return iterator;

        async Task<bool> RunAsync()
        {
            await iterator.EnumerateAsync(method, write);
            return true;
        }
    }

    /// <summary>Returns a task that completes when the iterator can continue.</summary>
    public Task WhenPosted()
    {
        if (_posted is { Task.IsCompleted: false }) return _posted.Task;
        var posted = _posted = new TaskCompletionSource<bool>();
        _context.WhenReady(() => posted.CompleteWithoutContext(true));
        return posted.Task;
    }

    /// <summary>Runs the iterator as part of a turn, until it ends, has to wait, or has filled a batch.</summary>
    /// <returns>The items, and whether the turn has anything to commit.</returns>
    /// <exception cref="InvalidOperationException">The iterator changed a copy of stored data from an earlier turn.</exception>
    public async ValueTask<(StreamBatch Batch, bool HasChanges)> AdvanceAsync(Turn turn)
    {
        var work = turn.Work ?? throw new InvalidOperationException("An iterator cannot advance outside a turn.");
        _batch = new StreamBatch();
        _batchBytes = 0;
        // A failure must not report that nothing has happened if an earlier turn has written.
        if (_references.HasWritten || _scope.Forward?.MayHaveWritten == true) turn.Requests.NoteWrite();
        _scope.Forward = turn.Requests;
        // Producing an item can consume it, so only a read-only iterator runs ahead of its consumer.
        _maxItems = work.IsReadOnly ? StreamLimits.BatchItems : 1;
        _references.BeginTurn(work);
        foreach (var owner in _blockOwners) owner.Bind(work);
        RunReadySteps();

        // The changes of a transaction block may have to be rolled back, so they must not commit before it has ended.
        while (work.Blocks?.HasUndecidedChanges == true)
        {
            if (IsBatchFull || HasEnded) throw new InvalidOperationException("An iterator must await its transaction block before it yields.");
            await WhenPosted();
            RunReadySteps();
        }

        _blockOwners.Add(turn);
        _blockOwners.RemoveAll(owner => !owner.RunsBlock);
        lock (work)
        {
            var hasChanges = work.Save() != new Revision(work.Basis.State, 0);
            _references.EndTurn(work, hasChanges, HasEnded ? null : _enumerator);
            return (_batch, hasChanges);
        }
    }

    /// <summary>Cancels the iterator's token in its next turn, and disposes the iterator as soon as it yields.</summary>
    public void Cancel()
    {
        if (_isCanceled) return;
        _isCanceled = true;
        _context.Post(_ => _cancellation.Cancel(), null);
    }

    /// <summary>Cancels the iterator and lets it finish outside any turn, where using the state throws.</summary>
    public void Abandon(SynchronizationContext activation)
    {
        Cancel();
        _references.Release();
        _context.Detach(code => activation.Post(_ => code(), null));
    }

    void RunReadySteps()
    {
        for (var steps = 0; steps < StreamLimits.StepsPerTurn && !IsBatchFull && _context.TryRunNext();) steps++;
    }

    async Task EnumerateAsync<T>(Func<CancellationToken, IAsyncEnumerable<T>> method, Func<T, ByteString> write)
    {
        CallScope.Current = _scope;
        await using var items = method(_cancellation.Token).GetAsyncEnumerator(_cancellation.Token);
        _enumerator = items;
        while (!_isCanceled && await items.MoveNextAsync() && !_isCanceled)
        {
            var item = write(items.Current);
            if (item.Length > StreamLimits.ItemBytes)
                throw new InvalidOperationException($"An item of a stream has {item.Length} bytes; the limit is {StreamLimits.ItemBytes}. Split it.");
            _batch.Items.Add(item);
            _batchBytes += item.Length;
            if (IsBatchFull) await Task.Yield();
        }

        // The iterator's finally blocks may wait for work that only the token stops.
        if (_isCanceled) _cancellation.Cancel();
    }
}
