using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>Sends each call to another method of the interface, as if the host had that version of the method.</summary>
/// <param name="next">Executes the call.</param>
/// <param name="target">The method on the host. Null keeps the caller's method.</param>
/// <param name="isReleased">Writes the arguments as references of release 0.2.0 do.</param>
sealed class Redirect(IGrainCaller next, string? target = null, bool isReleased = false) : IGrainCaller
{
    /// <summary>The bytes of the last call.</summary>
    public ByteString Sent { get; private set; } = ByteString.Empty;

    public IGrainCaller Once(string idempotencyKey) => new Redirect(next.Once(idempotencyKey), target, isReleased);

    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
    {
        Sent = !isReleased ? method.Message.Write(message)
            : message is Empty ? ByteString.Empty
            : ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(message));
        var name = target is null ? method.Name : method.Name[..(method.Name.LastIndexOf('/') + 1)] + target;
        return next.CallAsync(method with { Name = name, Message = isReleased ? method.Message with { Write = _ => Sent } : method.Message }, kind,
            identity, message, ct);
    }
}
