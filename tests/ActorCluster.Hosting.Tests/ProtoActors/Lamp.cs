using Proto;
using Proto.Cluster;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>An actor of a Proto.Cluster application, which counts in its memory.</summary>
public sealed class Lamp : IActor
{
    readonly string _instance = Guid.NewGuid().ToString();
    int _count;

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Toggle:
                context.Respond(new Toggled { Count = ++_count, Instance = _instance });
                break;
            case Toggle.Types.Twice:
                context.Respond(new Toggled { Count = _count += 2, Instance = _instance });
                break;
            case GrainRequestMessage { RequestMessage: Toggle }:
                context.Respond(new GrainResponseMessage(new Toggled()));
                break;
            case Dim dim:
                context.Respond(new Dimmed(dim.Percent));
                break;
            case Unregistered:
                context.Respond("delivered");
                break;
            case "count":
                context.Respond(_count);
                break;
            case "unregistered":
                _count++;
                context.Respond(new Unregistered());
                break;
            case "unserializable":
                context.Respond(double.NaN);
                break;
            case "stop":
                context.Respond(_instance);
                context.Stop(context.Self);
                break;
        }

        return Task.CompletedTask;
    }
}

public interface ILampMessage;

public sealed record Dim(int Percent) : ILampMessage;

public sealed record Dimmed(int Percent) : ILampMessage;

public sealed record Hook(Action Callback) : ILampMessage;

public sealed record Unregistered;
