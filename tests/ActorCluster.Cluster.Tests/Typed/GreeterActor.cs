using Google.Protobuf.WellKnownTypes;
using Proto;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>A plain virtual actor for assembly scanning to find.</summary>
[Grain("greeter")]
public sealed class GreeterActor(Vault vault) : IActor
{
    public async Task ReceiveAsync(IContext context)
    {
        if (context.Message is not StringValue name) return;
        await vault.StoreAsync(context.CancellationToken);
        context.Respond(new StringValue { Value = $"Hello {name.Value}" });
    }
}
