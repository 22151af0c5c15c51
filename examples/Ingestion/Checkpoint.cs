using ActorCluster;
using ActorCluster.Grains;

namespace Ingestion;

/// <summary>Identifies a message. A broker that has lost its unsynced tail reuses sequence numbers, but with later timestamps.</summary>
public sealed record MessageStamp(ulong Sequence, DateTimeOffset Time);

/// <summary>Remembers the newest message that any consumer has read. Consumers report their messages before they publish them.</summary>
public interface ICheckpoint : IGrain
{
    /// <summary>Returns where ingestion begins, which is the sequence number that the first caller has passed.</summary>
    Task<ulong> Begin(ulong firstRetained);

    /// <summary>Reports consecutive messages, and returns how many of them precede the first that reuses a sequence number.</summary>
    Task<int> Advance(IReadOnlyList<MessageStamp> messages);

    /// <summary>Reports that the broker has kept a message for so long that it has synced it, and all earlier ones.</summary>
    Task Confirm(ulong sequence);

    [ReadOnly]
    Task<CheckpointState> Get();
}

public sealed record CheckpointState
{
    public ulong? First { get; set; }

    public MessageStamp? Newest { get; set; }

    /// <summary>Gets or sets the last sequence number that the broker can no longer lose.</summary>
    public ulong Synced { get; set; }
}

public sealed class CheckpointGrain : Grain<CheckpointState>, ICheckpoint
{
    public Task<ulong> Begin(ulong firstRetained) => Task.FromResult(State.First ??= firstRetained);

    public Task<int> Advance(IReadOnlyList<MessageStamp> messages)
    {
        var valid = messages.TakeWhile(message => !IsReused(message)).ToList();
        if (valid is [.., var last] && last.Sequence > (State.Newest?.Sequence ?? 0)) State.Newest = last;
        return Task.FromResult(valid.Count);
    }

    public Task Confirm(ulong sequence)
    {
        State.Synced = Math.Max(State.Synced, sequence);
        return Task.CompletedTask;
    }

    public Task<CheckpointState> Get() => Task.FromResult(State);

    bool IsReused(MessageStamp message) => State.Newest is { } newest
        && (message.Sequence == newest.Sequence ? message.Time != newest.Time : message.Sequence < newest.Sequence && message.Time > newest.Time);
}
