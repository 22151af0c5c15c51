using System.Threading.Channels;

namespace Market.Checks;

/// <summary>Checks that a stored observer gets its notifications in order: docs/guides/push.md#observers.</summary>
sealed class Observers : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var viewer = new Viewer();
        var reference = Grains.CreateObjectReference<IViewer>(viewer);
        await Grains.Room(id).Join(reference);
        await Caller.Repair.DeactivateAsync("room", id, ct);

        OrderEvent[] events = [new OrderPlaced("a", 5), new OrderCanceled("a")];
        foreach (var order in events) await Grains.Room(id).Announce(order);
        Assert.Equal(events, await viewer.Seen.Reader.ReadAllAsync(ct).Take(2).ToArrayAsync(ct));
        Grains.DeleteObjectReference(reference);
    }

    sealed class Viewer : IViewer
    {
        public Channel<OrderEvent> Seen { get; } = Channel.CreateUnbounded<OrderEvent>();

        public void Saw(OrderEvent order) => Seen.Writer.TryWrite(order);
    }
}
