using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>An event type that a handler or a reader accepts.</summary>
/// <param name="Event">The event's type.</param>
/// <param name="Declared">The type that the receiver has declared, which is that type or a base type.</param>
sealed record AcceptedEvent(EventType Event, Type Declared)
{
    /// <summary>Gets whether it is the declared type, or a non-generic type in its assembly. Such a type takes precedence over others.</summary>
    public bool IsPrimary { get; } = Event.Type == Declared || (Event.Type.Assembly == Declared.Assembly && !Event.Type.IsGenericType);

    /// <summary>Returns whether a grain can have two handlers with one name. Null stands for a handler that is not for events.</summary>
    public static bool CanShareName(AcceptedEvent? one, AcceptedEvent? other)
    {
        if (one is not null && one.Declared == other?.Declared) return one.Event != other.Event;
        if (one is { IsPrimary: false } || other is { IsPrimary: false }) return true;
        return one is { Event.HasDiscriminator: true } && other is { Event.HasDiscriminator: true } && one.Event != other.Event;
    }

    /// <summary>Chooses among the types that have the name of an event. It never guesses.</summary>
    /// <returns>The type, or why several fit. Both are null if the event has another type.</returns>
    public static (AcceptedEvent? Chosen, string? Ambiguity) Choose(AcceptedEvent[] named, ByteString bytes)
    {
        return named is [var only] ? (only.Event.Accepts(bytes) ? only : null, null) : ChooseAmongSeveral(named, bytes);

        static (AcceptedEvent?, string?) ChooseAmongSeveral(AcceptedEvent[] named, ByteString bytes)
        {
            var fitting = Array.FindAll(named, one => one.Event.Accepts(bytes));
            fitting = Prefer(fitting, one => one.IsPrimary);
            fitting = Prefer(fitting, one => one.Event.IsPublishedType(bytes));
            var best = Prefer(fitting, one => Array.TrueForAll(fitting, one.IsAsSpecificAs));
            if (best is not [var first, var second, ..]) return (best.FirstOrDefault(), null);
            return (null, first.Event == second.Event
                ? $"{first.Event.Type} fits the handlers of both {first.Declared} and {second.Declared}. Add a handler for that type itself."
                : $"{first.Event.Type} and {second.Event.Type} have the same name. Give one of them another [WireName].");
        }
    }

    bool IsAsSpecificAs(AcceptedEvent other) => Event == other.Event && Declared.IsAssignableTo(other.Declared);

    static AcceptedEvent[] Prefer(AcceptedEvent[] all, Predicate<AcceptedEvent> isPreferred) =>
        Array.FindAll(all, isPreferred) is [_, ..] preferred ? preferred : all;
}
