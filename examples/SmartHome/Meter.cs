using Proto;

namespace SmartHome;

/// <summary>The messages of a meter, which are records and cross the network as JSON.</summary>
interface IMeterMessage;

sealed record Read : IMeterMessage;

sealed record Reading(string[] LampsOn, decimal CentsPerHour) : IMeterMessage;

sealed record Tariff(decimal CentsPerLampHour);

/// <summary>A virtual actor that subscribes to the changes of all lamps.</summary>
sealed class Meter(Tariff tariff) : IActor
{
    public const string Kind = "meter";

    readonly SortedSet<string> _on = new(StringComparer.Ordinal);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Toggled { IsOn: true } toggled:
                _on.Add(toggled.Lamp);
                break;
            case Toggled toggled:
                _on.Remove(toggled.Lamp);
                break;
            case Read:
                context.Respond(new Reading([.. _on], _on.Count * tariff.CentsPerLampHour));
                break;
        }

        return Task.CompletedTask;
    }
}
