using System.Collections.Concurrent;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Testing.Fleet;

/// <summary>What the actors of this process have executed.</summary>
public sealed class Journal
{
    readonly ConcurrentQueue<string> _entries = new();

    public void Add(Work work, string subscriber = "")
    {
        if (work.Id.Length > 0) _entries.Enqueue(work.Id + subscriber);
    }

    public IEnumerable<string> Of(string round) => _entries.Where(entry => entry.StartsWith(round + "/", StringComparison.Ordinal));
}

/// <summary>Records requests, both plain ones and those of a generated client.</summary>
public sealed class Recorder(Journal journal) : IActor
{
    public const string Route = "route", Board = "board";

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Work published when context.ClusterIdentity()!.Kind == Board:
                journal.Add(published, $" to {Board}");
                break;
            case Work work:
                journal.Add(work);
                context.Respond(new Done());
                break;
            case GrainRequestMessage { RequestMessage: Work work }:
                journal.Add(work);
                context.Respond(new GrainResponseMessage(new Done()));
                break;
        }

        return Task.CompletedTask;
    }
}

/// <summary>Passivates itself soon after a message.</summary>
public sealed class Sensor(Journal journal) : IActor
{
    public const string Kind = "sensor";

    public Task ReceiveAsync(IContext context)
    {
        if (context.Message is ReceiveTimeout) context.Stop(context.Self);
        if (context.Message is not Work work) return Task.CompletedTask;
        journal.Add(work);
        context.SetReceiveTimeout(TimeSpan.FromMilliseconds(100));
        return Task.CompletedTask;
    }
}

/// <summary>A grain's handler can run again after a change of leader, so its state is what counts.</summary>
[Grain(Name)]
public sealed class DurableVehicle : VehicleBase<VehicleState>
{
    public const string Name = "Vehicle";

    protected override Done Move(Work message)
    {
        if (message.Id.Length > 0) State.Moves.Add(message.Id);
        return new Done { Stored = State.Moves.Count(id => id == message.Id) };
    }
}
