using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Benchmarks.PlainActors;

/// <summary>The plain virtual actor that both systems host. It replies to a number with the next one.</summary>
sealed class SuccessorActor(bool stopsAfterReply) : IActor
{
    public const string Lasting = "lasting";
    public const string SingleUse = "single-use";

    public static ClusterKind[] Kinds =>
    [
        new(Lasting, Props.FromProducer(() => new SuccessorActor(stopsAfterReply: false))),
        new(SingleUse, Props.FromProducer(() => new SuccessorActor(stopsAfterReply: true))),
    ];

    public Task ReceiveAsync(IContext context)
    {
        if (context.Message is not Int64Value number) return Task.CompletedTask;
        context.Respond(new Int64Value { Value = number.Value + 1 });
        if (stopsAfterReply) context.Poison(context.Self);
        return Task.CompletedTask;
    }
}
