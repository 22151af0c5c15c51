using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster.SignalR;

/// <summary>Calls the grain that holds a hub's log.</summary>
sealed class HubLog(IGrainCaller caller, string hubName)
{
    const string Kind = "signalr";

    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    static readonly GrainMethod<HubLogAppend, HubLogPosition> Append = Method<HubLogAppend, HubLogPosition>();
    static readonly GrainMethod<HubLogPost, Empty> Post = Method<HubLogPost, Empty>();
    static readonly GrainMethod<HubLogRead, HubLogPage> Read = Method<HubLogRead, HubLogPage>();

    /// <exception cref="ArgumentException">The command is too large.</exception>
    public static int CheckedSize(HubCommand command)
    {
        var size = command.CalculateSize();
        return size <= BackplaneLimits.CommandBytes ? size : throw new ArgumentException(
            $"The SignalR message has {size} bytes in all hub protocols together; the limit is {BackplaneLimits.CommandBytes}.");
    }

    /// <summary>Starts work that serves many callers, so it must not inherit the turn, the transaction or the trace of the first one.</summary>
    public static Task RunDetachedAsync(Func<Task> work)
    {
        Task started;
        using (ExecutionContext.SuppressFlow()) started = Task.Run(work);
        return started;
    }

    /// <summary>Waits before a retry, or until cancellation. It uses real time, because the application's clock may be frozen.</summary>
    public static async Task DelayRetryAsync(CancellationToken ct) =>
        await Task.Delay(RetryDelay, TimeProvider.System, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task<HubLogPosition> AppendAsync(IEnumerable<HubCommand> commands, CancellationToken ct) =>
        caller.CallAsync(Append, Kind, hubName, new HubLogAppend { Data = new HubCommands { Commands = { commands } }.ToByteString() }, ct);

    /// <summary>Appends without a result, so that the lambda of a grain's <c>Send</c> can await it.</summary>
    public Task PostAsync(HubCommand command, CancellationToken ct) =>
        caller.CallAsync(Post, Kind, hubName, new HubLogPost { Data = new HubCommands { Commands = { command } }.ToByteString() }, ct);

    public Task<HubLogPage> ReadAsync(HubLogPosition? after, CancellationToken ct) =>
        caller.CallAsync(Read, Kind, hubName, new HubLogRead { After = after }, ct);

    static GrainMethod<TMessage, TReply> Method<TMessage, TReply>()
        where TMessage : class, IMessage<TMessage>, new()
        where TReply : class, IMessage<TReply>, new() =>
        new(GrainFormat.Protobuf<TMessage>().Name, GrainFormat.Protobuf<TMessage>(), GrainFormat.Protobuf<TReply>());
}
