namespace ActorCluster.Grains.Turns;

/// <summary>Passes one call through its incoming filters to its handler.</summary>
sealed class FilteredCall(GrainRequest request, IReadOnlyList<IIncomingGrainFilter> filters, Turn turn)
{
    readonly IncomingGrainCall _call = new(turn, request);
    readonly GrainContext? _context = SynchronizationContext.Current as GrainContext;
    Action? _undoFailedRun;

    /// <summary>The exception of a run whose requests have taken effect, which no rollback undoes, or null.</summary>
    Exception? _afterEffects;

    /// <summary>The last exception that a filter has received from <c>next</c>, or null.</summary>
    Exception? _thrown;
    object? _reply;
    bool _hasReturned;

    /// <summary>Returns a copy of the request whose handler is wrapped in the filters.</summary>
    public static GrainRequest Wrap(GrainRequest request, IReadOnlyList<IIncomingGrainFilter> filters) => request with
    {
        Handler = request.Handler with
        {
            Run = null,
            RunAsync = (_, _) => new FilteredCall(request, filters, Turn.Required).RunAsync(),
            NeverAwaits = !request.Handler.MayAwait,
        },
    };

    async ValueTask<object?> RunAsync()
    {
        await NextAsync(0);
        if (!_hasReturned && _thrown is { } swallowed)
        {
            throw new InvalidOperationException(
                $"a filter of kind '{_call.Kind}' caught an exception of {request.MessageType} and returned, so the call has no result; rethrow it, "
                    + $"throw another one, or call next again. The exception was {swallowed.GetType().Name}: {swallowed.Message}",
                swallowed);
        }

        return _hasReturned ? _reply : throw new InvalidOperationException(
            $"a filter of kind '{_call.Kind}' returned without running the handler of {request.MessageType}; call next, " +
            $"or throw {nameof(GrainRefusedException)} to reject the call");
    }

    async Task NextAsync(int at)
    {
        // A filter may resume outside the grain's context after an await, but the grain's code must run inside it.
        if (_context is not null && (SynchronizationContext.Current as GrainContext)?.Unscheduled != _context.Unscheduled)
        {
            SynchronizationContext.SetSynchronizationContext(_context);
            await Task.Yield();
        }

        try
        {
            await (at < filters.Count ? filters[at].InvokeAsync(_call, () => NextAsync(at + 1)) : RunHandlerAsync());
        }
        catch (Exception e)
        {
            _thrown = e;
            throw;
        }
    }

    /// <summary>Undoes the previous run of the handler, and returns the function that undoes the next one.</summary>
    Action? BeginRun()
    {
        var work = turn.Work;
        using var locked = new WorkLock(turn.Grain, work);
        _undoFailedRun?.Invoke();
        return work is { IsReadOnly: false } && !turn.IsInterleaved ? work.Savepoint() : null;
    }

    async Task RunHandlerAsync()
    {
        if (_hasReturned) throw new InvalidOperationException($"a filter of kind '{_call.Kind}' called next twice for {request.MessageType}");
        if (_afterEffects is not null)
        {
            throw new InvalidOperationException(
                $"a filter of kind '{_call.Kind}' called next again for {request.MessageType}, which would repeat the handler's grain calls and "
                    + $"writes. Retry inside the handler, or mark those calls [Repeatable]. The first exception was: {_afterEffects.Message}",
                _afterEffects);
        }

        var earlierCalls = turn.Nested?.Count ?? 0;
        var savepoint = BeginRun();
        try
        {
            _reply = await turn.InvokeAsync(request.Handler, _call.Argument);
            _call.Reply = _reply is IBox box ? box.Content : _reply;
            _hasReturned = true;
        }
        catch (Exception e)
        {
            if (turn.Nested?.HasUnrepeatableEffect(from: earlierCalls) == true) _afterEffects = e;

            // A filter may retry the handler. It may also await before it rethrows, which would commit the segment of a reentrant method.
            _undoFailedRun = savepoint;
            _call.DiscardArgument();
            if (turn.IsInterleaved) turn.Work?.RollBack();
            throw;
        }
    }
}
