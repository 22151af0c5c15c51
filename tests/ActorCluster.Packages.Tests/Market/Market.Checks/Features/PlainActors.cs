using Proto.Cluster;

namespace Market.Checks;

/// <summary>Checks a Proto.Actor actor with messages of its own: docs/guides/from-proto-cluster.md.</summary>
sealed class PlainActors : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Assert.Equal(new Toggled { IsOn = true }, await Caller.Cluster.RequestAsync<Toggled>(id, "lamp", new Toggle(), ct));
        Assert.Equal(new Toggled { IsOn = false }, await Caller.Cluster.RequestAsync<Toggled>(id, "lamp", new Toggle(), ct));
    }
}
