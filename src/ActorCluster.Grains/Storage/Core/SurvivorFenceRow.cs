using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The row that names the nodes whose in-memory grains are outdated. A split copies it, and a merge keeps the fences of both.</summary>
static class SurvivorFenceRow
{
    /// <summary>Stands for all application nodes in a fence.</summary>
    public const ulong Applications = 0;

    public static byte[] Key { get; } = [14];

    public static SurvivorFences Read(IRowReader rows) => rows.TryGet(Key, out var row) ? SurvivorFences.Parser.ParseFrom(row) : new();

    /// <summary>Returns the lowest epoch that a node's activation of an identity must have to be adopted.</summary>
    public static Epoch LowestEpoch(SurvivorFences all, NodeUid node, bool isApplication, string identity) => all.Fences
        .Where(fence => fence.Node == (isApplication ? Applications : node.Value))
        .Where(fence => new HashRange(fence.FirstHash, fence.LastHash).Contains(identity))
        .Select(fence => LowestOf(fence, node.Value))
        .DefaultIfEmpty()
        .Max();

    public static bool CoversApplications(SurvivorFences all) => all.Fences.Any(fence => fence.Node == Applications);

    /// <summary>Adds fences, and drops those that no longer matter. This is a replicated rule.</summary>
    public static void Apply(IRowStore rows, SurvivorFences added, HashRange range)
    {
        var stored = Read(rows).Fences.Where(fence => fence.FirstHash <= range.Last && fence.LastHash >= range.First).ToList();
        var kept = stored.Where(fence => added.Members.Contains(fence.Node) && !added.Fences.Any(next => Covers(next, fence)));
        var applications = stored.FindAll(fence => fence.Node == Applications);
        if (added.Fences.FirstOrDefault(fence => fence.Node == Applications) is { } raised) applications = Raise(applications, raised);
        rows.Set(Key, new SurvivorFences { Fences = { kept, added.Fences.Where(fence => fence.Node != Applications), applications } }.ToByteString());
    }

    public static void Unite(IRowStore united, IRowReader half)
    {
        var fences = Read(united).Fences.Union(Read(half).Fences).ToList();
        if (fences.Count > 0) united.Set(Key, new SurvivorFences { Fences = { fences } }.ToByteString());
    }

    static Epoch LowestOf(SurvivorFence fence, ulong node) =>
        Epoch.From(fence.Spared.FirstOrDefault(host => host.Node == node) is { } spared ? spared.Before : fence.Before);

    /// <summary>
    /// Raises the fences of the application nodes. A spared node keeps the epoch that it had, which can differ between the ranges that a merge has
    /// joined. The result names no other nodes, so it does not grow with those that have come and gone.
    /// </summary>
    static List<SurvivorFence> Raise(List<SurvivorFence> stored, SurvivorFence next)
    {
        var raised = stored.ConvertAll(fence => new SurvivorFence
        {
            FirstHash = Math.Max(fence.FirstHash, next.FirstHash),
            LastHash = Math.Min(fence.LastHash, next.LastHash),
            Before = Epoch.From(fence.Before) > Epoch.From(next.Before) ? fence.Before : next.Before,
            Spared = { next.Spared.Select(host => new SparedHost { Node = host.Node, Before = LowestOf(fence, host.Node).ToMessage() }) },
        });
        var whole = raised.Find(fence => fence.FirstHash == next.FirstHash && fence.LastHash == next.LastHash) ?? next;
        return [whole, .. raised.Where(IsStricter)];

        bool IsStricter(SurvivorFence fence) => Epoch.From(fence.Before) > Epoch.From(whole.Before)
            || fence.Spared.Zip(whole.Spared).Any(same => Epoch.From(same.First.Before) > Epoch.From(same.Second.Before));
    }

    static bool Covers(SurvivorFence next, SurvivorFence old) =>
        next.Node == old.Node
        && next.FirstHash <= old.FirstHash
        && next.LastHash >= old.LastHash
        && Epoch.From(next.Before) >= Epoch.From(old.Before);
}
