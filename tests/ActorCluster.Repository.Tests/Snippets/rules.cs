// The context of the snippets in docs/guides/rules.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

public interface ICourier : IGrain
{
    Task Collect(string order);
}

public interface IPricing : IGrain
{
    Task Quote(string order);
}

public interface IOrder : IGrain
{
    Task Ship(string address);

    Task Place();
}

public sealed class OrderState
{
    public bool IsShipped { get; set; }

    public int Items { get; set; }
}

public sealed class OrderGrain : Grain<OrderState>, IOrder
{
    /*Task Ship*/

    /*Task Place*/
}
