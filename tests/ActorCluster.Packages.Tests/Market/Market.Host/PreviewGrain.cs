using ActorCluster.Grains;
using Market.Contracts;
using Market.Grains;

namespace Market.Host;

sealed class PreviewGrain(ClusterNode node) : Grain<Tally>, IPreview
{
    public Task<(string Node, int Calls)> Try() => Task.FromResult((node.Name, ++State.Count));
}
