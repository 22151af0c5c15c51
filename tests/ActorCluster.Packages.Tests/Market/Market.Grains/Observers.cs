namespace Market.Grains;

public sealed class RoomState
{
    public ObserverManager<IViewer> Viewers { get; set; } = new();

    public int Announced { get; set; }
}

public sealed class RoomGrain : Grain<RoomState>, IRoom
{
    public Task Join(IViewer viewer)
    {
        State.Viewers.Subscribe(viewer);
        return Task.CompletedTask;
    }

    public Task Announce(OrderEvent order)
    {
        State.Announced++;
        State.Viewers.Notify(viewer => viewer.Saw(order));
        return Task.CompletedTask;
    }
}
