using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Dashboard.Tests;

/// <summary>A grain with everything that the dashboard shows: an index, a collection, reminders and exceptions.</summary>
public interface IParcel : IGrain
{
    Task Label(string recipient);

    Task Scan(int times);

    Task Weigh();

    Task Deliver();

    Task DeliverLater();

    Task DeliverByTimer();
}

public sealed class ParcelState
{
    [Indexed]
    public string Recipient { get; set; } = "";

    public long Barcode { get; set; }

    public DayOfWeek Pickup { get; set; } = DayOfWeek.Friday;
}

public sealed class ParcelGrain : Grain<ParcelState>, IParcel
{
    /// <summary>A parcel with this recipient cannot be activated again.</summary>
    public const string Unreadable = "unreadable";

    public Task Label(string recipient)
    {
        (State.Recipient, State.Barcode) = (recipient, long.MaxValue);
        return Task.CompletedTask;
    }

    public Task Scan(int times)
    {
        for (var i = 1; i <= times; i++) GetList<string>("scans").Add($"Scan {i} for {State.Recipient}");
        Remind("return", TimeSpan.FromMinutes(50), grains => grains.Parcel(Identity).Label("sender"));
        return Task.CompletedTask;
    }

    public Task Weigh() => Task.Delay(10);

    public Task Deliver() => throw new InvalidOperationException($"Cannot deliver to {State.Recipient}", new IOException("The depot is closed."));

    public Task DeliverLater()
    {
        Send("invoice", Identity, new Empty()); // No node has this kind.
        RemindAt("deliver", Now, grains => grains.Parcel(Identity).Deliver());
        return Task.CompletedTask;
    }

    public Task DeliverByTimer()
    {
        StartTimer(TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), grains => grains.Parcel(Identity).Deliver());
        return Task.CompletedTask;
    }

    protected override Task OnActivateAsync(CancellationToken ct) =>
        State.Recipient == Unreadable ? throw new FormatException("The label cannot be read.") : Task.CompletedTask;
}
