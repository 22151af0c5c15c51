namespace ActorCluster.Grains.Actors;

/// <summary>The filters that wrap the turns of a kind.</summary>
sealed class IncomingFilters(string kind, IReadOnlyList<IIncomingGrainFilter> filters)
{
    /// <summary>Returns a copy of the request whose handler is wrapped in the filters.</summary>
    public GrainRequest Around(GrainRequest request, GrainHandler handler) => request with
    {
        Handler = handler with
        {
            Run = null,
            RunAsync = (argument, deadline) => InvokeAsync(request, handler, argument, deadline),
            NeverAwaits = false,
        },
    };

    /// <summary>A segment that throws must be undone even if a filter awaits before it passes the exception on.</summary>
    static GrainHandler NotingExceptions(GrainHandler handler, Turn turn) => handler with
    {
        RunAsync = async (argument, deadline) =>
        {
            try
            {
                turn.Work.HasThrown = false;
                return await handler.RunAsync!(argument, deadline);
            }
            catch
            {
                turn.Work.HasThrown = true;
                throw;
            }
        },
    };

    async ValueTask<object?> InvokeAsync(GrainRequest request, GrainHandler handler, object argument, CancellationToken deadline)
    {
        var call = new IncomingGrainCall(Turn.Current!, request);
        object? reply = null;
        var ended = false;
        var activation = SynchronizationContext.Current as GrainContext;
        if (call.Turn.RunsInSegments) handler = NotingExceptions(handler, call.Turn);
        await NextAsync(0);
        return ended
            ? reply
            : throw new InvalidOperationException(
                $"a filter of kind '{kind}' returned without running the handler of {request.MessageType}; call next, "
                    + $"or throw {nameof(GrainRefusedException)} to reject the call");

        async Task NextAsync(int at)
        {
            if (at < filters.Count)
            {
                await filters[at].InvokeAsync(call, () => NextAsync(at + 1));
                return;
            }

            if (ended) throw new InvalidOperationException($"a filter of kind '{kind}' called next twice for {request.MessageType}");
            // A filter may resume outside the activation's context after an await, but a handler must run inside it.
            if (activation is not null && SynchronizationContext.Current != activation)
                reply = await activation.RunLater(handler, argument, call.Turn);
            else reply = handler.Run is { } run ? run(argument) : await handler.RunAsync!(argument, deadline);
            call.Reply = reply is IBox box ? box.Content : reply;
            ended = true;
        }
    }
}
