using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// A call that <see cref="GrainService"/> passes to a local activation. Its caller and its chain of waiting turns can be trusted. Any sender that
/// knows an activation's PID can send it a plain <see cref="GrainCall"/>, so those fields are not trusted without this wrapper.
/// </summary>
abstract class CheckedCall(GrainCall call) : IIgnoreDeadLetterLogging
{
    public GrainCall Call => call;

    /// <summary>The grain's version, if a majority has confirmed it since the call arrived at this node.</summary>
    public ulong? ConfirmedVersion { get; set; }

    /// <summary>Gets or sets the read of that version for a durable grain on another node, whose proxy waits for it, or null.</summary>
    public Task<(ulong Version, Protocol.Failure? Failure)>? Confirmation { get; set; }

    /// <summary>Gets what the caller contributes to the confirmation of a turn without changes.</summary>
    public virtual CallerProof Proof => default;

    /// <summary>Receives the reply, or null if the reply goes to the message's sender.</summary>
    public abstract IReplyReceiver? Reply { get; }

    /// <summary>Returns whether an activation with a version has all that was committed when the call arrived.</summary>
    public virtual bool IsConfirmed(ulong version, GrainHandler handler, GrainForm form) =>
        ConfirmedVersion == version || (ConfirmedVersion < version && ConfirmedVersion != 0); // A grain that was deleted has version 0.

    /// <summary>Removes the unverified claims of a call that was sent directly. Its session belongs to the client that the headers name.</summary>
    public static GrainCall Strip(GrainCall call, MessageHeader headers)
    {
        if (!call.HasClaims) return call;
        var plain = new GrainCall(call) { Caller = null, Tick = null, Transaction = null, Nested = null, Restored = null, KeyedRun = null };
        plain.Chain.Clear();
        plain.Session?.MessageKey = "";
        plain.Session?.Nested = null;
        plain.Session?.Principal = PrincipalHeader.Read(headers);
        return plain;
    }
}

/// <summary>A call that a pool passes to one of its workers, or that a partition's leader has sent or confirmed for a placed grain.</summary>
sealed class ForwardedCall(GrainCall call, IReplyReceiver? reply = null) : CheckedCall(call)
{
    public override IReplyReceiver? Reply => reply;

    /// <summary>The token of a caller in this process, which has no session through which it could cancel.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>Whether the call is a retry that extends the deadline of its original, and must not run if that has ended.</summary>
    public bool OnlyAttaches { get; init; }

    /// <summary>The ID by which the sending leader knows an activation that it has adopted, or null.</summary>
    public string? AdoptedId { get; init; }

    /// <summary>The leader has not looked for an earlier reply, and it may know the method from another build.</summary>
    public override bool IsConfirmed(ulong version, GrainHandler handler, GrainForm form) =>
        (handler.OnlyReads || form == GrainForm.InMemory) && base.IsConfirmed(version, handler, form);
}
