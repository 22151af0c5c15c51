namespace Market.Contracts;

public interface IViewer : IGrainObserver
{
    void Saw(OrderEvent order);
}

public interface IRoom : IGrain
{
    Task Join(IViewer viewer);

    Task Announce(OrderEvent order);
}
