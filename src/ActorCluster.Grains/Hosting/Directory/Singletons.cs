using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>Keeps the singletons active while this node leads their partition. It runs in the host actor.</summary>
sealed class Singletons(IContext context, NodeContext node, KindHosts hosts, ActivationTable table)
{
    /// <summary>The delay before a singleton that ended or failed to activate is activated again.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    readonly HashSet<string> _retries = new(StringComparer.Ordinal);

    public uint? Partition => node.State.Map?.Find(GrainKinds.SingletonIdentity).Id;

    public void KeepAll()
    {
        foreach (var kind in hosts.SingletonKinds) Keep(kind);
    }

    public void KeepLater(string kind)
    {
        if (!_retries.Add(kind)) return;
        context.ReenterAfter(Task.Delay(Pause, node.Time), () =>
        {
            _retries.Remove(kind);
            Keep(kind);
        });
    }

    /// <summary>Activates a singleton, and retries until it is active or this node no longer leads its partition.</summary>
    void Keep(string kind)
    {
        if (Partition is not { } partition || table.LeaderEpoch(partition) is null) return;
        if (!hosts.OptionsOf(kind).IsSingleton) return; // The last node that had the kind is gone.
        var request = new Locate { Kind = kind, Identity = GrainKinds.SingletonIdentity, Forwarded = true };
        var lookup = context.System.Root.RequestAsync<Located>(context.Self, request, node.Deadlines.After(node.Options.ActivationTimeout * 2));
        context.ReenterAfter(lookup, async done =>
        {
            if (!done.IsCompletedSuccessfully || (await done).Failure is not null) KeepLater(kind);
        });
    }
}
