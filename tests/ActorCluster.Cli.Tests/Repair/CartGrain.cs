using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cli.Tests.Repair;

sealed class Cart
{
    [Indexed]
    public long Total { get; set; }

    public string Note { get; set; } = "";
}

/// <summary>A grain with JSON state that cannot activate while its total is negative.</summary>
sealed class CartGrain : Grain<Cart>
{
    public CartGrain()
    {
        On<CounterAdd>(add => { State.Total += add.Amount; });
        On<CounterValue>(expected => Assert.Equal(expected.Value, State.Total));
        On<StringValue>(command => Run(command.Value));
        On<BoolValue>(async _ =>
        {
            State.Total++;
            var (entered, released) = Gates[Identity];
            entered.TrySetResult();
            await released.Task;
        });
    }

    public static ConcurrentDictionary<string, (TaskCompletionSource Entered, TaskCompletionSource Released)> Gates { get; } = new();

    public static ConcurrentDictionary<string, DeactivationReason> Ends { get; } = new();

    public static StringValue Command(string name) => new() { Value = name };

    protected override Task OnActivateAsync(CancellationToken ct) =>
        State.Total < 0 ? throw new InvalidOperationException("The total is negative.") : Task.CompletedTask;

    protected override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct)
    {
        Ends[Identity] = reason;
        return Task.CompletedTask;
    }

    void Run(string command)
    {
        switch (command)
        {
            case "remind":
                Remind("once", TimeSpan.FromDays(30), new CounterAdd { Amount = 1 });
                RemindEvery("every/month", TimeSpan.FromDays(30), new CounterAdd { Amount = 10 });
                break;
            case "fill":
                for (var i = 0; i < 5; i++) GetQueue<Cart>("history").Enqueue(new Cart { Total = i });
                GetQueue<Cart>("history").Dequeue();
                GetDictionary<DateOnly, CounterAdd>("days")[new DateOnly(2026, 1, 2)] = new CounterAdd { Amount = 7 };
                break;
            default:
                Send(command, "secret", Command("hello"));
                break;
        }
    }
}
