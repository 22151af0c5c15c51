namespace ActorCluster.Grains.Turns;

/// <summary>Adapts a method of a grain interface to the form in which an activation runs handlers.</summary>
static class InterfaceCall
{
    /// <summary>Returns a handler that calls the grain of the current turn, and records in the reply whether the caller discards it.</summary>
    public static Func<object, CancellationToken, ValueTask<object?>> For<TInterface, TMessage, TReply>(
        Func<TInterface, TMessage, CancellationToken, Task<TReply>> call)
        where TInterface : class => (argument, deadline) =>
    {
        var message = (Box<TMessage>)argument;
        var reply = call((TInterface)(object)Turn.Required.Grain, message.Value, deadline);
        return reply.IsCompletedSuccessfully ? new(new Box<TReply>(reply.Result, message.DiscardsReply)) : BoxAsync(reply, message.DiscardsReply);

        static async ValueTask<object?> BoxAsync(Task<TReply> reply, bool isDiscarded) => new Box<TReply>(await reply, isDiscarded);
    };
}
