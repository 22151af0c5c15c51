using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace SmartHome;

/// <summary>A virtual actor that keeps its state in memory, and publishes each change.</summary>
sealed class Lamp(Cluster cluster) : IActor
{
    public const string Kind = "lamp", Topic = "switches";

    int _toggles;

    public async Task ReceiveAsync(IContext context)
    {
        if (context.Message is not Toggle) return;
        _toggles++;
        var toggled = new Toggled
        {
            Lamp = context.ClusterIdentity()!.Identity,
            IsOn = _toggles % 2 == 1,
            Toggles = _toggles,
            Node = context.System.Address,
        };
        await cluster.Publisher().Publish(Topic, toggled, context.CancellationToken);
        context.Respond(toggled);
    }
}
