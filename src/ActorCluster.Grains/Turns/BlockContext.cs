using ActorCluster.Calls;

namespace ActorCluster.Grains.Turns;

/// <summary>Runs one attempt of a handler's transaction block, and reports to <see cref="BlockSavepoints"/> when its code runs.</summary>
sealed class BlockContext(Turn turn) : GrainContext, IBlockChanges
{
    static readonly AsyncLocal<BlockContext?> Ambient = new();

    readonly GrainContext? _outer = (Current as GrainContext)?.Unscheduled;
    volatile bool _hasEnded;

    /// <summary>Gets the block of the code that runs now, even after <c>ConfigureAwait(false)</c>.</summary>
    public static BlockContext? Running => Ambient.Value is { _hasEnded: false } block ? block : null;

    BlockSavepoints? Savepoints
    {
        get
        {
            if (_hasEnded || turn.Work is not { IsReadOnly: false } work) return null;
            lock (work) return work.Blocks ??= new(work);
        }
    }

    public async Task<T> RunAsync<T>(Func<Task<T>> block)
    {
        turn.CountBlocks(1);
        Ambient.Value = this;
        var savepoints = Savepoints;
        if (_outer is null) return await block();

        // A reentrant method first commits its segment, because the block may keep its turn open.
        var startsLater = turn.IsInterleaved || savepoints?.HasUndecidedChanges == true;
        SetSynchronizationContext(this);
        if (startsLater) await Task.Yield();
        return await Start(block);
    }

    public void End(bool isCommitted)
    {
        var savepoints = turn.Work?.Blocks;
        _hasEnded = true;
        turn.CountBlocks(-1);
        savepoints?.End(this, isCommitted);
    }

    public override void Post(SendOrPostCallback d, object? state) => _outer?.Post(_ => Resume(d, state), null);

    Task<T> Start<T>(Func<Task<T>> block)
    {
        Savepoints?.SwitchTo(this);
        try
        {
            return turn.Grain.Methods.UsesScheduler ? ScheduledCode.RunAsync(block) : block();
        }
        finally
        {
            Savepoints?.SwitchTo(null);
        }
    }

    void Resume(SendOrPostCallback continuation, object? state)
    {
        var savepoints = Savepoints;
        if (savepoints?.TryDefer(this, () => Post(continuation, state)) == true) return;
        savepoints?.SwitchTo(this);
        Run(continuation, state);
        savepoints?.SwitchTo(null);
    }
}
