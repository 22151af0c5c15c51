// The context of the snippet in docs/guides/dead-letters.md. The comment below stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

public interface IOrder : IGrain;

public sealed class OrderState
{
    public string Problem { get; set; } = "";
}

/*class OrderGrain*/
