using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Streams;

/// <summary>
/// Runs the iterator of a grain method over several turns. Only the activation's context uses it.
/// Invariant: until <see cref="Abandon"/>, the iterator's code runs only inside <see cref="Advance"/>, so it always belongs to a running turn.
/// </summary>
sealed class GrainIterator
{
    readonly IteratorContext _context = new();
    readonly CancellationTokenSource _cancellation = new();
    readonly EarlierCopies _copies = new();
    readonly CallScope _scope;
    StreamBatch _batch = new();
    int _batchBytes;
    object? _enumerator;
    bool _isCanceled;

    GrainIterator() => _scope = new CallScope(this);

    /// <summary>Completes after the enumerator has been disposed, with the exception of the iterator. Null before the first turn.</summary>
    public Task? Completion { get; private set; }

    public bool HasEnded => Completion is { IsCompleted: true };

    public bool CanContinue => HasEnded || _context.HasWork;

    /// <summary>The size of the last batch and of the earlier copies.</summary>
    public long KeptBytes => _batchBytes + _copies.Bytes;

    bool IsBatchFull => _batch.Items.Count >= StreamLimits.BatchItems || _batchBytes >= StreamLimits.BatchBytes;

    public static GrainIterator Of<T>(Func<CancellationToken, IAsyncEnumerable<T>> method, Func<T, ByteString> write)
    {
        var iterator = new GrainIterator();
        iterator._context.Post(_ => iterator.Completion = iterator.EnumerateAsync(method, write), null);
        return iterator;
    }

    /// <inheritdoc cref="IteratorContext.WhenPosted"/>
    public Task WhenPosted() => _context.WhenPosted();

    /// <summary>Runs the iterator as part of a turn, until it ends, has to wait, or has filled a batch.</summary>
    /// <returns>The items, and whether the turn has anything to commit.</returns>
    /// <exception cref="InvalidOperationException">The iterator changed a copy of stored data from an earlier turn.</exception>
    public (StreamBatch Batch, bool HasChanges) Advance(Turn turn)
    {
        (_batch, _batchBytes, _scope.Forward) = (new StreamBatch(), 0, turn.Requests);
        _copies.Begin(turn.Work);
        for (var steps = 0; steps < StreamLimits.StepsPerTurn && !IsBatchFull && _context.TryRunNext();) steps++;
        var after = turn.Work.Mark();
        _copies.Check(turn, after.State, HasEnded ? null : _enumerator);
        return (_batch, !turn.Work.IsReadOnly && after != (turn.Work.Applied, 0));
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
        _context.ForwardTo(activation);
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
