using ActorCluster.Grains;
using ActorCluster.Grains.Hosting;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>The application that these tests run on application nodes, next to storage nodes without grain code.</summary>
static class ShopApplication
{
    public const string Name = "shop";

    public static void AddKinds(GrainKinds kinds) =>
        kinds.Add<PurseGrain>("purse").Add<BulletinGrain>("bulletin").Add<TallyGrain>("tally").Add<LobbyGrain>("lobby").Add<DoublerGrain>("doubler");

    public static ClusterBuilder Shop(this ClusterBuilder node) => node.Kinds(AddKinds).Options(options => options.Application = Name);

    /// <summary>Returns what the first storage node knows about application nodes.</summary>
    public static ApplicationCatalog Catalog(this InProcessCluster cluster) => cluster.Node.Runtime.Hosts.Catalog.Applications;

    /// <summary>Starts an application node, and waits until it has attached.</summary>
    public static Task<ClusterNode> AddShopAsync(
        this InProcessCluster cluster, Action<ActorClusterOptions>? configure = null, Action<GrainKinds>? kinds = null) =>
        cluster.AddApplicationNodeAsync(node => node.Shop().Options(configure).Kinds(kinds ?? AddKinds));

    /// <summary>Starts an application node, without waiting for it to attach.</summary>
    public static Task<ClusterNode> StartShopAsync(this InProcessCluster cluster, Action<ActorClusterOptions>? configure = null) =>
        cluster.StartApplicationNodeAsync(node => node.Shop().Options(configure));
}
